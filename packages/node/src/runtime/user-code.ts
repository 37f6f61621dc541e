/** Attributes errors to the user code that caused them, and formats them for the member's log. */

import { ownPath, parseFrame } from '../../../basics/src/index.ts';
import type { TransactionReport, UserCode, Work } from '../../../replica/src/index.ts';

/** @internal */
export interface CodeTracer {
  readonly around: <T>(code: UserCode, run: () => T) => T;
  /** Declares that the member's own code runs from here on. */
  leave(): void;
  /** Reports that the member owns its data directory. */
  begin(): void;
  /** Returns the messages about recent uncaught errors, keyed by the code that caused them. */
  problems(): ReadonlyMap<string, string>;
  /** See `Supervisor.ends`. They are kept in `file`, and known from `begin` on. */
  readonly ends?:
    | {
        readonly file: string;
        readonly list: readonly Work[];
        set(list: readonly Work[]): void;
        /** This work counts as an end if the process ends soon. */
        suspect(work: Work): void;
      }
    | undefined;
}

/** The frames from here downwards are the member's. */
const CALLS_USER_CODE = /^packages\/machine\/(dist|src)\/tables\/(evaluation|effects|callers)\b/;
/** An error may quote a client's input of several MiB, also in lines that look like frames. */
const MAX_LOGGED_LENGTH = 4000;

/** @internal */
export function describeError(
  prefix: string,
  { message, frames }: NonNullable<TransactionReport['error']>,
): string {
  const end = frames.findIndex((line) =>
    CALLS_USER_CODE.test(ownPath(parseFrame(line)?.file ?? '') ?? ''),
  );
  const lines = [
    `${prefix}: ${message.slice(0, MAX_LOGGED_LENGTH / 4)}`,
    ...frames.slice(0, end === -1 ? undefined : end),
  ];
  return lines.join('\n').slice(0, MAX_LOGGED_LENGTH);
}

/** @internal Returns the subject for a sentence, such as `The command book`. */
export function describeCode(kind: UserCode['kind'], name: string): string {
  switch (kind) {
    case 'deadline':
      return `The timer ${name}`;
    case 'caller':
      return 'caller.fromToken';
    case 'catalog':
      return 'Recording the tables and fields of this version';
    case 'migration':
    case 'dry run':
      return `The ${kind} of ${name || 'the fields'}`;
    default:
      return `The ${kind} ${name}`.trim();
  }
}
