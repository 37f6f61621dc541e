/** Shortens a log line so that its message remains, whatever a logger has put before that. */
import { isRecord } from '../../../../codec/src/index.ts';
import { shortened } from '../../servers/sessions/session.ts';

/** A line of this length is shown as it is. */
const SHORT = 80;
const MAX_LENGTH = 200;

/** The explanation has a column for the time. */
const TIMESTAMP =
  /\[?(?:\b(?:time|ts|timestamp)="?)?(?:\d{1,4}[-/]\d\d?[-/]\d{1,4},?[T ])?\d\d?:\d\d:\d\d(?:[.,]\d+)?(?: ?[AP]M|Z|[+-]\d\d:?\d\d)?"?\]?:? */;
/** A later time belongs to the message. */
const MAX_TIMESTAMP_START = 24;
const MESSAGE_FIELD = /(?:^|\s)(?:msg|message)=("(?:[^"\\]|\\.)*"|\S+)/;
const MESSAGE_KEYS = ['msg', 'message', '@message', 'short_message', 'event'];
/** Loggers add these to every line. */
const ROUTINE_KEYS = ['time', 'timestamp', '@timestamp', 'ts', 'pid', 'hostname', 'name', 'v'];
/** The levels of pino and bunyan, which count in tens. */
const LEVELS = ['', 'trace', 'debug', 'info', 'warn', 'error', 'fatal'];

export function logPreview(line: string): string {
  if (line.length <= SHORT) return line;
  const structured = fromJson(line) ?? fromLogfmt(line);
  if (structured !== null) return shortened(structured, MAX_LENGTH);

  const [text = ''] = withoutTimestamp(line).split(/\n +at /, 1);
  const flat = text.replaceAll(/\s+/g, ' ').trim();
  // The length of the prefix is unknown, so the end is kept too.
  const half = MAX_LENGTH / 2;
  return flat.length <= MAX_LENGTH ? flat : `${flat.slice(0, half)}…${flat.slice(-half)}`;
}

function withoutTimestamp(line: string): string {
  const found = TIMESTAMP.exec(line.slice(0, SHORT));
  if (found === null || found.index > MAX_TIMESTAMP_START) return line;
  return line.slice(0, found.index) + line.slice(found.index + found[0].length);
}

function fromJson(line: string): string | null {
  const record = parsed(line);
  const key = MESSAGE_KEYS.find((one) => typeof record[one] === 'string');
  if (key === undefined) return null;
  const { [key]: message, level, ...others } = record;
  const fields = Object.entries(others)
    .filter(([name]) => !ROUTINE_KEYS.includes(name))
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  const severity = typeof level === 'number' ? LEVELS[level / 10] : level;
  const prefix = typeof severity === 'string' && severity !== '' ? [`${severity}:`] : [];
  return [...prefix, message, ...fields].join(' ');
}

function parsed(line: string): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = line.startsWith('{') && JSON.parse(line);
    return isRecord(value) ? value : {};
  } catch {
    return {};
  }
}

function fromLogfmt(line: string): string | null {
  const found = /^\w+=/.test(line) ? MESSAGE_FIELD.exec(line) : null;
  if (found === null) return null;
  return `${found[1]} ${withoutTimestamp(line.replace(found[0], '')).trim()}`;
}
