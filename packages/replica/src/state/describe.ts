/** Describes command entries for people who inspect a log. */
import type { Entry } from '../../../core/src/index.ts';
import {
  BATCH,
  CLOSE_SESSION,
  COMMAND,
  decodeEnvelope,
  JUMP,
  OPEN_SESSION,
  RAISE_LEVEL,
  SWITCH,
  TICK,
} from '../contract/envelope.ts';

/** Contents of a command entry as plain values. */
export interface DescribedCommand {
  readonly kind:
    | 'open session'
    | 'close session'
    | 'command'
    | 'batch'
    | 'tick'
    | 'raise level'
    | 'jump'
    | 'switch';
  readonly time: number;
  /** The session, or 0 for none. */
  readonly sessionId: number;
  readonly sequence: number;
  readonly body: unknown;
}

const KINDS = {
  [OPEN_SESSION]: 'open session',
  [CLOSE_SESSION]: 'close session',
  [COMMAND]: 'command',
  [BATCH]: 'batch',
  [TICK]: 'tick',
  [RAISE_LEVEL]: 'raise level',
  [JUMP]: 'jump',
  [SWITCH]: 'switch',
} as const;

/**
 * Decodes a command entry, or returns null for other kinds. Throws if its checksum is wrong or its
 * format is newer.
 */
export function describeCommand(entry: Entry): DescribedCommand | null {
  if (entry.kind !== 'command') return null;
  const { kind, time, sessionId, sequence, body } = decodeEnvelope(entry);
  return { kind: KINDS[kind], time, sessionId, sequence, body };
}
