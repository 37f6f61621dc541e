/** The edits that are tried on the steps of a protocol. Each generator yields candidates. */

import type { Protocol } from '../protocol/protocol.ts';
import { roleOf, rosterOf, sizesOf } from '../protocol/roster.ts';
import { derived } from '../scenario/plan-common.ts';
import type { ScheduleStep } from '../schedule/step.ts';
import { renamed, type Schedule } from './shrink-steps.ts';

type Steps = readonly ScheduleStep[];

/** The edits that have many candidates are tried only on schedules up to this length. */
const FEW_STEPS = 60;

/** Rounds all waits up to tenths of a second, or else to milliseconds. */
export function* roundedWaits({ plan, steps }: Schedule): Generator<Schedule> {
  for (const unit of [100_000, 1_000]) {
    const rounded = steps.map((one) =>
      one.step === 'wait' ? { ...one, micros: Math.ceil(one.micros / unit) * unit } : one,
    );
    yield { plan, steps: rounded };
  }
}

export function joinWaits(steps: Steps): Steps {
  const joined: ScheduleStep[] = [];
  for (const step of steps) {
    const last = joined.at(-1);
    if (step.step !== 'wait' || last?.step !== 'wait') joined.push(step);
    else joined[joined.length - 1] = { ...last, micros: last.micros + step.micros };
  }
  return joined;
}

/** Numbers the operations from 1 and the clients from 0, each in their present order. */
export function renumbered(steps: Steps): Steps {
  const ofClients = steps.filter((step) => 'operation' in step);
  const ranksOf = (key: 'operation' | 'client'): ReadonlyMap<number, number> => {
    const used = [...new Set(ofClients.map((step) => step[key]))];
    return new Map(used.sort((one, other) => one - other).map((value, rank) => [value, rank]));
  };
  const [operations, clients] = [ranksOf('operation'), ranksOf('client')];
  // Do not renumber the clients if the last step is `heal`, which adds new clients. Operations'
  // inputs may contain the old numbers, and a new client must not get one of those.
  const keepsClients = steps.at(-1)?.step === 'heal';
  return steps.map((step) =>
    'operation' in step
      ? {
          ...step,
          operation: operations.get(step.operation)! + 1,
          client: keepsClients ? step.client : clients.get(step.client)!,
        }
      : step,
  );
}

/** A later `stall` needs fewer `persisted`, and a wait can join its neighbour. */
export function* moves({ plan, steps }: Schedule): Generator<Schedule> {
  for (const [from, step] of steps.entries()) {
    const others = steps.toSpliced(from, 1);
    const places = [...others.keys()].filter((at) => {
      const other = others[at]!;
      if (step.step === 'wait') return other.step === 'wait';
      return (
        step.step === 'stall' &&
        other.step === 'persisted' &&
        other.member === step.member &&
        at >= from
      );
    });
    const nearest = [places.findLast((at) => at < from), places.find((at) => at >= from)];
    for (const at of step.step === 'wait' ? nearest : places.reverse()) {
      if (at !== undefined) yield { plan, steps: others.toSpliced(at + 1, 0, step) };
    }
  }
}

/** Steps often depend on each other, as two rounds of an election do, and go only together. */
export function* pairsAndRanges({ plan, steps }: Schedule): Generator<Schedule> {
  if (steps.length > FEW_STEPS) return;
  for (let first = 0; first < steps.length; first += 1) {
    for (let last = steps.length - 1; last > first; last -= 1) {
      yield { plan, steps: steps.toSpliced(first, last - first + 1) };
      if (last > first + 1) yield { plan, steps: steps.toSpliced(last, 1).toSpliced(first, 1) };
    }
  }
}

/** Yields smaller clusters that keep the busiest members, or nearly so. */
export function* smallerClusters(
  protocol: Protocol,
  { plan: whole, steps }: Schedule,
): Generator<Schedule> {
  const size = whole.members.length;
  const roster = rosterOf(protocol, size);
  const work = roster.members.map(
    (name) => steps.filter((one) => 'member' in one && one.member === name).length,
  );
  const mayGo = (at: number): boolean =>
    (protocol.roles?.[roleOf(roster, roster.members[at]!)!] ?? 'rest') === 'rest';
  const idlest = [...work.keys()]
    .filter(mayGo)
    .sort((one, other) => work[one]! - work[other]! || other - one);
  for (const smaller of sizesOf(protocol).filter((one) => one < size)) {
    const { members } = rosterOf(protocol, smaller);
    for (const gone of subsets(idlest, size - smaller).slice(0, MAX_SUBSETS)) {
      const kept = [...work.keys()].filter((at) => !gone.includes(at));
      const names = new Map(kept.map((at, position) => [roster.members[at]!, members[position]!]));
      const staying = kept.map((at, position) => ({
        ...whole.members[at]!,
        name: `n${position + 1}`,
      }));
      const plan = derived({ ...whole, members: staying });
      yield { plan, steps: renamed(steps, names) };
      if (steps.length > FEW_STEPS || gone.length > 2 || smaller > 5 || protocol.roles) continue;
      // The members that stay may also take over the steps of those that go.
      for (const first of members) {
        for (const second of gone.length > 1 ? members : [first]) {
          const heirs = gone.map(
            (at, n) => [roster.members[at]!, n === 0 ? first : second] as const,
          );
          const all = new Map([...names, ...heirs]);
          yield { plan, steps: renamed(steps, all) };
        }
      }
    }
  }
}

const MAX_SUBSETS = 10;

/** The first subsets of this size, in lexical order. */
function subsets(items: readonly number[], size: number): number[][] {
  if (size === 0) return [[]];
  const found: number[][] = [];
  for (let at = 0; at + size <= items.length && found.length < MAX_SUBSETS; at += 1) {
    found.push(...subsets(items.slice(at + 1), size - 1).map((rest) => [items[at]!, ...rest]));
  }
  return found;
}
