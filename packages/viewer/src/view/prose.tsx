/** Shows a text, with the parts between backticks as code. */
export function Prose({ text }: { readonly text: string }) {
  const parts = text.split(/`([^`]+)`/).map(breakable);
  return <>{parts.map((part, at) => (at % 2 === 0 ? part : <code key={at}>{part}</code>))}</>;
}

/** Lets a line break after each comma, since JSON has no spaces. */
export function breakable(text: string) {
  return text
    .split(/(?<=,)(?! )/)
    .flatMap((part, at) => (at === 0 ? [part] : [<wbr key={at} />, part]));
}
