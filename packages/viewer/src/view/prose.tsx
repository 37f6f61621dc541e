/** Shows a text, with the parts between backticks as code. */
import { splitAtCode } from '../model/code-spans.ts';

/** `message` is the failure's own, whose backticks stay. */
export function Prose({
  text,
  message,
}: {
  readonly text: string;
  readonly message?: string | null;
}) {
  const parts = splitAtCode(text, message).map(breakable);
  return <>{parts.map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</>;
}

/** Lets a line break after each comma, since JSON has no spaces. */
export function breakable(text: string) {
  return text
    .split(/(?<=,)(?! )/)
    .flatMap((part, at) => (at === 0 ? [part] : [<wbr key={at} />, part]));
}
