/** Reads the steps of a schedule; the inverse of `formatStep`. */

import { refusalOf } from '../engine/needs.ts';
import { faultNamed, faultOfStep } from '../faults/index.ts';
import { CLUSTER, PROTOCOL } from '../faults/offers.ts';
import { isSame } from '../values/compare.ts';
import { DISK_STEPS, formatStep, type ScheduleStep, SESSION_TIMEOUT } from './step.ts';

/** Whose own steps a schedule may have, besides the common ones. */
export type StepsOf = 'raft' | 'protocol';

/** One way to write a step. `read` gets the groups of `pattern`, and throws if they are invalid. */
interface Form {
  readonly examples: readonly string[];
  readonly pattern: RegExp;
  read(...groups: (string | undefined)[]): object;
}

const form = (examples: readonly string[], pattern: string, read: Form['read']): Form => ({
  examples,
  pattern: new RegExp(`^${pattern}$`, 's'),
  read,
});

const NAME = '([^\\s,>]+)';
const TIME = '(\\d{1,6}(?:\\.\\d{1,3})?)ms';
const microsOf = (millis: string | undefined): number => Math.round(Number(millis) * 1000);

const atMember = (examples: readonly string[], words: readonly string[]): Form =>
  form(examples, `(${words.join('|')}) ${NAME}`, (step, member) => ({ step, member }));

const COMMON: readonly Form[] = [
  atMember(
    ['tick n1', 'persisted n1', 'restart n1', 'wipe n1', 'bit-rot n1'],
    ['tick', 'persisted', 'restart', 'wipe', 'bit-rot'],
  ),
  form(['wait 250ms'], `wait ${TIME}`, (time) => ({ step: 'wait', micros: microsOf(time) })),
  form(
    ['deliver n1->n2 TYPE#0', 'duplicate ...', 'drop ...'],
    `(deliver|duplicate|drop) ${NAME}->${NAME} (.+?)(?:#(\\d{1,7}))?`,
    (step, from, member, type, n) => ({ step, from, member, type, ordinal: n && Number(n) }),
  ),
  form(['crash n1', 'crash n1 kept 1'], `crash ${NAME}(?: kept (\\d{1,7}))?`, (member, kept) => ({
    step: 'crash',
    member,
    kept: Number(kept ?? 0),
  })),
  form(['drift n1 -500ppm'], `drift ${NAME} (-?\\d{1,6})ppm`, (member, ppm) => ({
    step: 'drift',
    member,
    amount: Number(ppm),
  })),
  form(['jump n1 250ms'], `jump ${NAME} ${TIME}`, (member, time) => ({
    step: 'jump',
    member,
    amount: microsOf(time),
  })),
  form(['heal'], 'heal', () => ({ step: 'heal' })),
];

const CHANGE = '(?:add|add learner|promote|demote|remove) n\\d+';
const STORE_OPERATION = 'c(\\d{1,4})#(\\d{1,6})';
const numbered = (client: string | undefined, operation: string | undefined): object => ({
  client: Number(client),
  operation: Number(operation),
});

const OF_RAFT: readonly Form[] = [
  atMember(
    ['campaign n1', 'snapshot n1', 'propose n1', 'spawn n4', 'fsync-failure n1'],
    ['campaign', 'snapshot', 'propose', 'spawn', ...DISK_STEPS],
  ),
  form(['crash n1 torn'], `crash ${NAME} torn`, (member) => ({ step: 'tear', member })),
  form(['clock n1 250ms'], `clock ${NAME} (\\d{1,10})ms`, (member, shows) => ({
    step: 'clock',
    member,
    shows: Number(shows),
  })),
  form(
    ['add n4 at n1', 'remove n3 at n1', 'transfer n2 at n1', 'peer-down n2 at n1'],
    `(add|remove|transfer|peer-down) ${NAME} at ${NAME}`,
    (step, subject, member) => ({ step, member, subject }),
  ),
  form(
    ['joint promote n4, remove n3 at n1'],
    `(single|joint|explicit) (?:leave|(${CHANGE}(?:, ${CHANGE}){0,15})) at ${NAME}`,
    (mode, changes, member) => ({
      step: 'change',
      member,
      mode,
      changes: changes?.split(', ').map(readChange) ?? [],
    }),
  ),
  form(
    ['c0 opens a session at n1'],
    `c(\\d{1,4}) opens a session(?: of (\\d{1,9})ms)? at ${NAME}`,
    (client, timeout, member) => ({
      step: 'session',
      member,
      client: Number(client),
      timeout: Number(timeout ?? SESSION_TIMEOUT),
    }),
  ),
  form(
    ['c0#1 put k0 at n1', 'c0#2 get k0 at n1', 'c0#3 lease-get k0 at n1'],
    `${STORE_OPERATION} (put|get|lease-get) (\\S{1,64}) at ${NAME}`,
    (client, operation, step, key, member) => ({
      step,
      member,
      ...numbered(client, operation),
      key,
    }),
  ),
  form(
    ['c0#4 put k1 for 300ms at n1'],
    `${STORE_OPERATION} put (\\S{1,64}) for (\\d{1,9})ms at ${NAME}`,
    (client, operation, key, ttl, member) => ({
      step: 'put',
      member,
      ...numbered(client, operation),
      key,
      ttl: Number(ttl),
    }),
  ),
];

function readChange(text: string): object {
  const space = text.lastIndexOf(' ');
  return { change: text.slice(0, space), subject: text.slice(space + 1) };
}

const OPERATION = 'c(\\d{1,4})#([1-9]\\d{0,14}|[1-8]\\d{15})';

const OF_PROTOCOL: readonly Form[] = [
  atMember(['stall n1'], ['stall']),
  form(
    ['begin FAULT at n1', 'end FAULT at n1'],
    `(begin|end) (.+) at ${NAME}`,
    (step, fault, member) => ({ step, fault, member }),
  ),
  form(
    ['c0#1 put {"key":"a"} at n1', 'c0#2 get at n1, readOnly'],
    `${OPERATION} (\\S+)(?: (.+))? at ${NAME}(?:, (readOnly|retry))?`,
    (client, operation, f, json, member, mode) => ({
      step: 'request',
      member,
      ...numbered(client, operation),
      f,
      input: JSON.parse(json ?? 'null'),
      mode,
    }),
  ),
  form(['lose answer to c0#1'], `lose answer to ${OPERATION}`, (client, operation) => ({
    step: 'lose',
    ...numbered(client, operation),
  })),
];

const FORMS: Readonly<Record<StepsOf, readonly Form[]>> = {
  raft: [...COMMON, ...OF_RAFT],
  protocol: [...COMMON, ...OF_PROTOCOL],
};

/** Returns null if the text is not a step. The name of a fault may stand for its step's word. */
export function parseStep(text: string, of: StepsOf): ScheduleStep | null {
  const [word = ''] = text.split(' ', 1);
  const ofFault = faultNamed(word)?.steps?.[0];
  return read(text, of) ?? (ofFault ? read(ofFault + text.slice(word.length), of) : null);
}

function read(text: string, of: StepsOf): ScheduleStep | null {
  const found = FORMS[of].find(({ pattern }) => pattern.test(text));
  try {
    return found ? (found.read(...found.pattern.exec(text)!.slice(1)) as ScheduleStep) : null;
  } catch {
    return null;
  }
}

/** Reads the schedule of a plan, whose scenario has been validated. */
export function parseSchedule(texts: readonly string[], of: StepsOf): ScheduleStep[] {
  return texts.map((text) => {
    const step = parseStep(text, of);
    if (step === null) throw new Error(`${text}: ${whyNoStep(text, of)}`);
    return step;
  });
}

/** Explains why a text is not a step. */
export function whyNoStep(text: string, of: StepsOf): string {
  const [word = ''] = text.split(' ', 1);
  const fault = faultOfStep(word) ?? faultNamed(word);
  const refusal = fault && refusalOf(of === 'raft' ? CLUSTER : PROTOCOL, fault);
  if (refusal !== null) return refusal;
  const expected = `expected a step such as: ${FORMS[of].flatMap(({ examples }) => examples).join('; ')}`;
  if (parseStep(text, 'protocol') !== null) return `${expected}. ${NEEDS_PROTOCOL}`;
  return fault && !fault.steps ? `the fault ${fault.name} has no step; ${expected}` : expected;
}

export const NEEDS_PROTOCOL = 'The steps of your own protocol need workload: { kind: protocol }';

/**
 * Whether the step can be written as text and parsed back unchanged. It cannot if it contains a
 * byte array, or a name with spaces.
 */
export const hasText = (step: ScheduleStep, of: StepsOf): boolean =>
  isSame({ ...parseStep(formatStep(step), of), id: step.id }, { ...step, id: step.id });
