/**
 * Finds an entry that two members applied with different results, or one member before and after a
 * restart. This is a fault of the state machine, so its author is shown the command, both answers,
 * the difference between the states, and the likely cause.
 */
import type { Entry, Index, SnapshotMetadata } from 'seedraft/core';
import { COMMAND, decodeEnvelope, type StateMachine } from 'seedraft/replica';
import type { Digest, MemberView, Observer } from '../../plan/observer.ts';
import { isEqual } from '../../properties/s18-exactly-once.ts';
import type { SimMember } from '../../raft/member.ts';
import type { ChoiceLog } from '../../time/choices.ts';
import { shown } from '../format/shown.ts';
import type { Moment } from './message-log.ts';
import { differencesOf } from './state-difference.ts';

/** A member that has reached an index. */
export interface Side {
  /** Its name. */
  readonly member: string;
  readonly event: number;
  readonly digest: Digest;
  /** The result of applying the entry; absent if the member got there by a snapshot. */
  readonly answer?: { readonly value: unknown };
  /** The last index of the snapshot that it restored since its boot, or 0. */
  readonly restored: Index;
}

export interface Disagreement {
  readonly index: Index;
  /** The command or query, for people. */
  readonly request: string;
  readonly sides: readonly [Side, Side];
}

export class MachineLog implements Observer {
  /** The latest disagreement, or null. */
  disagreement: Disagreement | null = null;
  readonly #moment: Moment;
  /** By index: the member that reached it first. */
  readonly #first: (Side | undefined)[] = [];
  readonly #restored = new Map<string, Index>();

  constructor(moment: Moment) {
    this.#moment = moment;
  }

  onBoot({ name }: MemberView): void {
    this.#restored.delete(name);
  }

  onApply({ name }: MemberView, entry: Entry, value: unknown, digest: Digest): void {
    this.#reached(name, entry.index, entry, { digest, answer: { value } });
  }

  onRestore({ name }: MemberView, snapshot: SnapshotMetadata, digest: Digest): void {
    const { lastIncludedIndex: index } = snapshot;
    this.#restored.set(name, index);
    this.#reached(name, index, null, { digest });
  }

  #reached(
    member: string,
    index: Index,
    entry: Entry | null,
    state: Pick<Side, 'answer' | 'digest'>,
  ): void {
    const { event } = this.#moment;
    const side = { ...state, member, event, restored: this.#restored.get(member) ?? 0 };
    const first = this.#first[index];
    if (first === undefined) this.#first[index] = side;
    else if (!agree(first, side)) {
      this.disagreement = { index, request: commandOf(entry), sides: [first, side] };
    }
  }
}

function agree(one: Side, other: Side): boolean {
  const isSame = one.digest.hi === other.digest.hi && one.digest.lo === other.digest.lo;
  return isSame && haveSameAnswer(one, other);
}

export function haveSameAnswer({ answer: one }: Side, { answer: other }: Side): boolean {
  return one === undefined || other === undefined || isEqual(one.value, other.value);
}

export type Watch = (world: { readonly choices: Pick<ChoiceLog, 'events'> }) => readonly Observer[];

/**
 * Describes both answers or states, and the likely cause. `again` runs the plan once more, to read
 * the machines' states at the disagreement.
 */
export function explained(
  { request, index, sides }: Disagreement,
  again: (watch: Watch) => void,
): string {
  const states = new Map<Side, unknown>();
  again(({ choices }) => {
    const reached = (member: MemberView, at: Index): void => {
      const event = choices.events - 1;
      const side = sides.find((one) => one.member === member.name && one.event === event);
      const { machine } = member as SimMember;
      if (at === index && side !== undefined && machine !== null) states.set(side, held(machine));
    };

    return [
      {
        onApply: (member, applied) => reached(member, applied.index),
        onRestore: (member, snapshot) => reached(member, snapshot.lastIncludedIndex),
      },
    ];
  });

  const [first, second] = sides;
  const [here, there] = [describeSide(first, second), describeSide(second, first)];
  const seen = haveSameAnswer(first, second)
    ? `After ${request} at index ${index}, the state ${here} differs from the state ${there}`
    : `${request} at index ${index} gave ${answerOf(first)} ${here}, and ${answerOf(second)} ${there}`;
  const difference = differenceOf(sides, states.get(first), states.get(second));
  const isRestored = sides.some(({ restored }) => restored > 0);
  return `${seen}${difference}. Likely cause: ${isRestored ? LOSSY : IMPURE}.`;
}

function held(machine: StateMachine): unknown {
  const chunks = machine.snapshot();
  const all: unknown[] = [];
  for (let chunk = chunks.next(); !chunk.done; chunk = chunks.next()) all.push(chunk.value);
  return all.length === 1 ? all[0] : all;
}

function differenceOf(
  [first, second]: Disagreement['sides'],
  one: unknown,
  other: unknown,
): string {
  const [here, there] =
    first.member === second.member
      ? ['before', 'after']
      : [`on ${first.member}`, `on ${second.member}`];
  const all = one === undefined || other === undefined ? [] : differencesOf(one, other);
  const written = all.slice(0, SHOWN).map(({ path, values: [left, right] }) => {
    return `${path === '' ? 'it' : path} is ${left} ${here} and ${right} ${there}`;
  });
  const more = all.length > SHOWN ? `, and ${all.length - SHOWN} more differences` : '';
  return written.length === 0 ? '' : `: ${written.join('; ')}${more}`;
}

/** The maximum of differences that are shown. */
const SHOWN = 3;

const LOSSY = '`snapshot()` and `restore()` do not keep the whole state';
const IMPURE =
  '`apply()` depends on more than the command and the state, such as chance, a clock, or a variable outside of the machine';

function commandOf(entry: Entry | null): string {
  if (entry === null || entry.kind !== 'command') return 'the entry';
  const { kind, body } = decodeEnvelope(entry);
  return kind === COMMAND ? `\`${shown(body, 80)}\`` : 'the entry';
}

function answerOf({ answer }: Side): string {
  return shown(answer?.value, 80);
}

/**
 * Describes a side as `on n2 before it went down` or `on n2 after it restored its snapshot of entry
 * 171`.
 */
function describeSide(side: Side, other: Side): string {
  const { member, restored, event } = side;
  if (restored > 0) return `on ${member} after it restored its snapshot of entry ${restored}`;
  if (member !== other.member) return `on ${member}`;
  return `on ${member} ${event < other.event ? 'before it went down' : 'after it started again'}`;
}
