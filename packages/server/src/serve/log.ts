/** The log of a running member: JSON lines from pino for programs, or text for people. */

import { type LogFn, type Logger, pino } from 'pino';
import {
  cyan,
  dim,
  red,
  sanitizeBlock,
  withLocalCommands,
  yellow,
} from '../../../support/src/index.ts';
import type { ServeSettings } from './settings.ts';

export type { Logger };

/** A line for a terminal: time, level, member, message. */
function textLine(line: string): string {
  const { time, level, name, msg } = JSON.parse(line) as Record<string, string | number>;
  const clock = new Date(Number(time)).toISOString().slice(11, 23);
  // `cluster up` adds the name itself.
  const who = process.connected ? '' : `${name} `;
  return `${dim(clock)} ${LEVEL_MARKS[String(level)] ?? level} ${who}${sanitizeBlock(String(msg))}\n`;
}

const LEVEL_MARKS: Readonly<Record<string, string>> = {
  debug: dim('debug'),
  info: cyan('info '),
  warn: yellow('warn '),
  error: red('error'),
};

export function createLogger(
  name: string,
  settings: Pick<ServeSettings, 'log-level' | 'log-format'>,
  output: { write(line: string): void } = process.stderr,
): Logger {
  const options = {
    name,
    level: settings['log-level'],
    formatters: { level: (label: string) => ({ level: label }) },
    hooks: {
      logMethod(words: Parameters<LogFn>, method: LogFn): void {
        const shown = words.map((one) => (typeof one === 'string' ? withLocalCommands(one) : one));
        method.apply(this, shown as typeof words);
      },
    },
  };

  const logger =
    settings['log-format'] === 'json'
      ? pino(options, output)
      : pino(options, { write: (line: string) => output.write(textLine(line)) });
  // Node would print warnings of libraries by itself, in lines that programs cannot read.
  process.removeAllListeners('warning').on('warning', ({ name: warning, message }) => {
    logger.warn({ warning }, message);
  });
  return logger;
}
