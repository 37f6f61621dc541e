/** The steps of a protocol's schedule, and their text. */

import { isSame } from '../../values/compare.ts';

export type ProtocolStep = (
  | { readonly step: 'wait'; readonly micros: number }
  | {
      readonly step: 'tick' | 'stall' | 'persisted' | 'restart' | 'wipe' | 'bit-rot';
      readonly member: string;
    }
  /** `amount` counts the pending records that are kept, the ppm of a drift, or the µs of a jump. */
  | { readonly step: 'crash' | 'drift' | 'jump'; readonly member: string; readonly amount: number }
  | { readonly step: 'begin' | 'end'; readonly member: string; readonly fault: string }
  | Delivery
  | RequestStep
  /** The next answer to this operation is lost. */
  | { readonly step: 'lose'; readonly client: number; readonly operation: number }
  /** Must be the last step: all faults end, and the run continues as an ordinary timed run. */
  | { readonly step: 'heal' }
) & {
  /** Identifies the step while it is being shrunk. */
  readonly id?: number | undefined;
};

export interface Delivery {
  readonly step: 'deliver';
  readonly from: string;
  readonly member: string;
  readonly type: string;
  /** Which message of this type on this link, counting from 0. Default: the latest. */
  readonly ordinal: number | undefined;
  /**
   * The step that sent the message, and which of its messages of this type on this link it was.
   * Unlike the ordinal, this stays valid when other steps are removed.
   */
  readonly source?: { readonly id: number | undefined; readonly position: number };
}

export interface RequestStep {
  readonly step: 'request';
  readonly member: string;
  readonly client: number;
  readonly operation: number;
  readonly f: string;
  readonly input: unknown;
  readonly mode: 'readOnly' | 'retry' | undefined;
}

export function formatProtocolStep(one: ProtocolStep): string {
  switch (one.step) {
    case 'wait':
      return `wait ${one.micros / 1000}ms`;
    case 'deliver':
      return `deliver ${one.from}->${one.member} ${one.type}${one.ordinal === undefined ? '' : `#${one.ordinal}`}`;
    case 'request': {
      const input = one.input === null ? '' : ` ${JSON.stringify(one.input)}`;
      return `c${one.client}#${one.operation} ${one.f}${input} at ${one.member}${one.mode ? `, ${one.mode}` : ''}`;
    }
    case 'lose':
      return `lose answer to c${one.client}#${one.operation}`;
    case 'heal':
      return 'heal';
    case 'crash':
      return `crash ${one.member}${one.amount > 0 ? ` kept ${one.amount}` : ''}`;
    case 'drift':
      return `drift ${one.member} ${one.amount}ppm`;
    case 'jump':
      return `jump ${one.member} ${one.amount / 1000}ms`;
    case 'begin':
    case 'end':
      return `${one.step} ${one.fault} at ${one.member}`;
    default:
      return `${one.step} ${one.member}`;
  }
}

const NAME = '([^\\s,>]+)';
const TIME = '(\\d{1,6}(?:\\.\\d{1,3})?)ms';
const OPERATION = 'c(\\d{1,4})#([1-9]\\d{0,14}|[1-8]\\d{15})';
const microsOf = (millis: string | undefined): number => Math.round(Number(millis) * 1000);

type Reader = (...parts: (string | undefined)[]) => object;

const READERS = (
  [
    [`wait ${TIME}`, (time) => ({ step: 'wait', micros: microsOf(time) })],
    [`(tick|stall|persisted|restart|wipe|bit-rot) ${NAME}`, (step, member) => ({ step, member })],
    [
      `crash ${NAME}(?: kept (\\d{1,7}))?`,
      (member, kept) => ({ step: 'crash', member, amount: Number(kept ?? 0) }),
    ],
    [
      `drift ${NAME} (-?\\d{1,6})ppm`,
      (member, ppm) => ({ step: 'drift', member, amount: Number(ppm) }),
    ],
    [`jump ${NAME} ${TIME}`, (member, time) => ({ step: 'jump', member, amount: microsOf(time) })],
    [`(begin|end) (.+) at ${NAME}`, (step, fault, member) => ({ step, fault, member })],
    [
      `deliver ${NAME}->${NAME} (.+?)(?:#(\\d{1,7}))?`,
      (from, member, type, n) => ({ step: 'deliver', from, member, type, ordinal: n && Number(n) }),
    ],
    [
      `lose answer to ${OPERATION}`,
      (client, operation) => ({
        step: 'lose',
        client: Number(client),
        operation: Number(operation),
      }),
    ],
    ['heal', () => ({ step: 'heal' })],
    [
      `${OPERATION} (\\S+)(?: (.+))? at ${NAME}(?:, (readOnly|retry))?`,
      (client, operation, f, json, member, mode) => ({
        step: 'request',
        member,
        client: Number(client),
        operation: Number(operation),
        f,
        input: JSON.parse(json ?? 'null'),
        mode,
      }),
    ],
  ] satisfies [string, Reader][]
).map(([pattern, read]): [RegExp, Reader] => [new RegExp(`^${pattern}$`, 's'), read]);

/** Returns null if the text is not a step. */
export function parseProtocolStep(text: string): ProtocolStep | null {
  const [pattern, read] = READERS.find(([one]) => one.test(text)) ?? [];
  try {
    return read === undefined ? null : (read(...pattern!.exec(text)!.slice(1)) as ProtocolStep);
  } catch {
    return null;
  }
}

/**
 * Whether the step can be written as text and parsed back unchanged. It cannot if it contains a
 * byte array, or a name with spaces.
 */
export const hasText = (step: ProtocolStep): boolean =>
  isSame({ ...parseProtocolStep(formatProtocolStep(step)), id: step.id }, { ...step, id: step.id });

export const EXPECTED_PROTOCOL_STEP =
  'expected a step such as: tick n1; wait 250ms; deliver n1->n2 Prepare#0; c0#1 put {"key":"a"} at n1; c0#2 get at n1, readOnly; ' +
  'stall n1; persisted n1; crash n1; crash n1 kept 1; restart n1; wipe n1; bit-rot n1; drift n1 -500ppm; jump n1 250ms; begin FAULT at n1; end FAULT at n1; ' +
  'lose answer to c0#1; heal';
