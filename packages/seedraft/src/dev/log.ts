/**
 * The log of `dev`. It is printed to the terminal, and its last lines are kept for the page,
 * together with the output of handlers.
 */

import { stripVTControlCharacters } from 'node:util';
import { withoutFrames } from '../../../basics/src/index.ts';
import type { NodeEvent } from '../../../node/src/index.ts';
import { createLogger, eventWriter, type Logger } from '../../../server/src/index.ts';
import { dim, red, sanitizeBlock, yellow } from '../../../support/src/index.ts';
import type { ReportedEvent } from '../../../viewer/src/index.ts';

const MAX_EVENTS = 100;
const MAX_LENGTH = 4000;
const COLOURS = { info: String, warn: yellow, error: red };

/** Removes the stack frames of seedraft and Node from a message. */
export const withoutOwnFrames = (message: string): string =>
  withoutFrames(message, 'seedraft', 'node');

/** Returns a log function that omits routine events, such as the member's start and election. */
export function memberLog(logger: Logger): (event: NodeEvent) => void {
  const write = eventWriter(logger);
  return (event) => {
    if (event.type === 'Migration' || event.level === 'warn' || event.level === 'error')
      write(event);
  };
}

export class DevLog {
  readonly events: ReportedEvent[] = [];
  readonly logger: Logger;
  readonly #print = process.stderr.write.bind(process.stderr);

  constructor() {
    const write = (line: string): void => {
      const { level, msg } = JSON.parse(line) as { level: ReportedEvent['level']; msg: string };
      const message = withoutOwnFrames(msg);
      this.#keep(level, message);
      const text = sanitizeBlock(message).replace(/.*/, (first) => COLOURS[level](first));
      this.#print(`${dim(new Date().toTimeString().slice(0, 8))} ${text}\n`);
    };
    this.logger = createLogger('dev', { 'log-level': 'info', 'log-format': 'json' }, { write });
  }

  /** Starts copying the process's stdout and stderr into the page's log. */
  captureOutput(): void {
    for (const stream of [process.stdout, process.stderr]) {
      const { write } = stream;
      stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
        const hasRoom = Reflect.apply(write, stream, [chunk, ...rest]) as boolean;
        this.#keep('info', Buffer.from(chunk).toString('utf8', 0, MAX_LENGTH));
        return hasRoom;
      };
    }
  }

  #keep(level: ReportedEvent['level'], text: string): void {
    const message = stripVTControlCharacters(text.slice(0, MAX_LENGTH)).trimEnd();
    this.events.push({ at: Date.now(), level, message });
    if (this.events.length > MAX_EVENTS) this.events.shift();
  }
}
