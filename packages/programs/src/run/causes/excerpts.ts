/** Shortens logs and HTTP responses to the part that names an error. */
import { stripVTControlCharacters } from 'node:util';
import { type Frame, framesIn, whose } from '../../../../basics/src/index.ts';
import { PROJECT } from '../../loader/paths.ts';
import { withProjectPaths } from '../../loader/stack-traces.ts';

const MAX_LENGTH = 300;
const ERROR = /error|exception|fatal|fail|cannot|unable|invalid|missing|\berr\b|"level":[56]0/i;
const FRAME = /^\s+at /;

export const looksLikeError = (text: string): boolean => ERROR.test(text);

/** The end is kept too, since libraries print a query first and its error last. */
function oneLine(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  const half = MAX_LENGTH / 2;
  return line.length <= MAX_LENGTH ? line : `${line.slice(0, half)} … ${line.slice(-half)}`;
}

/** Returns the message of a log entry, and the first line of the project in its stack trace. */
export function logExcerpt(entry: string): string {
  return withoutStackTrace(messageIn(stripVTControlCharacters(entry)));
}

function withoutStackTrace(text: string): string {
  const lines = withProjectPaths(text).split('\n');
  const first = lines.findIndex((line) => FRAME.test(line));
  if (first < 0) return oneLine(lines.join(' '));

  const trace = lines.slice(first);
  const causes = trace.filter((line) => /^\s*\[?cause\]?: /.test(line));
  const frame = framesIn(trace.join('\n')).find(isInProject);
  const message = oneLine([...lines.slice(0, first), ...causes].join(' '));
  if (frame === undefined) return message;
  return `${message} (at ${frame.file}:${frame.position.split(':')[0]})`;
}

/** The paths are relative to the project here, so they must not be taken for those of a bundle. */
const isInProject = ({ file }: Frame): boolean =>
  whose(file.includes(':') ? file : `${PROJECT}/${file}`) === 'user';

/** Unwraps a line of JSON, as pino and winston write it. */
function messageIn(entry: string): string {
  try {
    const { err, stack, msg, message } = JSON.parse(entry) as Record<string, { stack?: unknown }>;
    return [err?.stack, stack, msg, message].find((one) => typeof one === 'string') ?? entry;
  } catch {
    return entry;
  }
}

/** Returns the status and the text of an HTTP/1 response, whose end may be missing. */
export function responseExcerpt(response: string): string {
  const [head = ''] = response.split('\r\n\r\n', 1);
  const status = `HTTP ${head.split(' ')[1]}`;
  if (/^content-encoding:/im.test(head)) return status;

  let body = response.slice(head.length + 4);
  if (/^transfer-encoding: *chunked/im.test(head))
    body = body.replaceAll(/(^|\r\n)[\da-f]+\r\n/gi, '');
  if (/^\s*</.test(body)) body = htmlText(body);
  return `${status} ${withoutStackTrace(body)}`.trimEnd();
}

const ENTITIES: Readonly<Record<string, string>> = {
  nbsp: ' ',
  quot: '"',
  '#39': "'",
  lt: '<',
  gt: '>',
  amp: '&',
};

function htmlText(html: string): string {
  return html
    .replaceAll(/<(head|script|style)\b.*?(<\/\1>|$)|<[^>]*>/gis, '\n')
    .replaceAll(/&(#?\w+);/g, (entity, name: string) => ENTITIES[name] ?? entity);
}
