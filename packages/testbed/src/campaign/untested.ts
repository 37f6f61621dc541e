/**
 * What a run or a campaign did not test: written faults that never struck, commands and queries
 * that were never accepted, timers and migrations that never ran, effects that were never emitted,
 * and moments of `sometimes` that were never reached. Runs give counts, which add up in any order,
 * and a part is untested if its sum is zero.
 */

import type {
  Gap,
  HandlerCount,
  MissedFault,
  RunResult,
  SearchDepth,
} from '../../../../sim/src/index.ts';
import { formatDuration } from '../../../../sim/src/index.ts';
import { sumOfTried, type Tried } from './tried.ts';

/** A fault that is written in a scenario, with the runs in which it struck and those it missed. */
export interface FaultCount extends Pick<MissedFault, 'id' | 'fault' | 'at'> {
  readonly scenario: string;
  /** As it is written, such as `leader`. Absent if the fault has no single target. */
  readonly target?: string;
  readonly struck: number;
  readonly missed: number;
  /** Of the missed ones: the runs that ended before its time. */
  readonly notDue: number;
  /** Set if a finding listed in `known` ended a run before the fault could take effect. */
  readonly isAfterKnown?: true;
}

/** How often something other than a handler or a written fault was tested. */
export interface PartCount extends Pick<Untested, 'name' | 'sentence'> {
  readonly kind: 'swarm' | 'step' | 'operation' | 'check';
  readonly tested: number;
}

export interface Exercised {
  readonly parts?: readonly PartCount[];
  readonly writtenFaults?: readonly FaultCount[];
  readonly handlers?: readonly HandlerCount[];
  readonly search?: SearchDepth;
  readonly tried?: Tried;
}

/** A part of a scenario or a machine about which a verdict says nothing. */
export interface Untested {
  readonly kind: Gap['kind'] | PartCount['kind'] | HandlerCount['kind'];
  readonly name: string;
  /** The key that waives it, such as `command redeem` or `fault crash of leader at 1s`. */
  readonly item: string;
  /** For example `the command redeem was never accepted (482 rejected): UNKNOWN`. */
  readonly sentence: string;
  /** For a written fault or a swarm: the name of its scenario. */
  readonly scenario?: string;
  /** The reason of its waiver, if it has one. */
  readonly waived?: string;
  /** Set if it fails the command or the test. */
  readonly fails?: true;
}

export const untestedPart = ({
  kind,
  name,
  sentence,
}: Pick<Untested, 'kind' | 'name' | 'sentence'>): Untested => ({
  kind,
  name,
  item: `${kind} ${name}`,
  sentence,
  ...(kind === 'swarm' && { scenario: name }),
});

/** A campaign has this part if most operations failed in its run without faults. */
export const FAILS_WITHOUT_FAULTS: PartCount = {
  kind: 'check',
  name: 'most operations',
  sentence:
    'most operations failed, also without faults. If the programs need more time, add workload: { timeScale: 5, warmUp: 60s } to the scenario',
  tested: 0,
};
export const MOST_OPERATIONS = untestedPart(FAILS_WITHOUT_FAULTS).item;

export function haveMostlyFailed(outcomes: RunResult['outcomes'] = []): boolean {
  return outcomes.reduce((lead, { ok, failed, open }) => lead + failed - ok - open, 0) > 0;
}

/** Adds the counts and warnings of a seed's search to those of its cluster. */
export function withSearch<Counted extends Exercised & Pick<RunResult, 'warnings'>>(
  ofCluster: Counted,
  searched: RunResult | null,
): Counted {
  if (searched === null) return ofCluster;
  const both = new ExercisedSums();
  for (const one of [ofCluster, searched]) both.add(one);
  const warnings = [...new Set([...(ofCluster.warnings ?? []), ...(searched.warnings ?? [])])];
  return { ...ofCluster, ...both.sums, ...(warnings.length > 0 && { warnings }) };
}

const byText = (one: string, other: string): number => Number(one > other) - Number(one < other);

const inKeyOrder = <Count>(counts: ReadonlyMap<string, Count>): Count[] =>
  [...counts].sort(([one], [other]) => byText(one, other)).map(([, count]) => count);

export class ExercisedSums {
  readonly #faults = new Map<string, FaultCount>();
  readonly #handlers = new Map<string, HandlerCount>();
  readonly #parts = new Map<string, PartCount>();
  #search: SearchDepth | undefined;
  #tried: Tried | undefined;

  add({ writtenFaults = [], handlers = [], parts = [], search, tried }: Exercised): void {
    for (const one of parts) {
      const key = `${one.kind} ${one.name}`;
      this.#parts.set(key, sumOf(one, this.#parts.get(key), ['tested']));
    }
    if (tried !== undefined) this.#tried = this.#tried ? sumOfTried(this.#tried, tried) : tried;
    if (search !== undefined) this.#search = this.#search ? deeper(this.#search, search) : search;
    for (const one of writtenFaults) {
      const key = `${one.scenario} ${one.id} ${one.fault} ${one.at}`;
      const other = this.#faults.get(key);
      this.#faults.set(key, sumOf({ ...other, ...one }, other, ['struck', 'missed', 'notDue']));
    }
    for (const one of handlers) {
      const key = `${one.kind} ${one.name}`;
      const other = this.#handlers.get(key);
      const codes = [...(one.codes ?? []), ...(other?.codes ?? [])];
      this.#handlers.set(
        key,
        withCodes(sumOf({ ...other, ...one }, other, ['accepted', 'rejected']), codes),
      );
    }
  }

  get sums(): Exercised {
    const writtenFaults = [...this.#faults.values()].sort(
      (one, other) => byText(one.scenario, other.scenario) || one.id - other.id,
    );
    const [handlers, parts] = [inKeyOrder(this.#handlers), inKeyOrder(this.#parts)];
    return {
      ...(parts.length > 0 && { parts }),
      ...(writtenFaults.length > 0 && { writtenFaults }),
      ...(handlers.length > 0 && { handlers }),
      ...(this.#search && { search: this.#search }),
      ...(this.#tried && { tried: this.#tried }),
    };
  }
}

const MAX_CODES = 8;

/** The first codes in sorted order are kept, so that a sum does not depend on the order of runs. */
export function withCodes(
  { codes: _, ...count }: HandlerCount,
  all: Iterable<string>,
): HandlerCount {
  const codes = count.accepted > 0 ? [] : [...new Set(all)].sort().slice(0, MAX_CODES);
  return codes.length > 0 ? { ...count, codes } : count;
}

const deeper = (one: SearchDepth, other: SearchDepth): SearchDepth => ({
  operations: one.operations + other.operations,
  outcomes: Math.max(one.outcomes, other.outcomes),
  steps: Math.max(one.steps, other.steps),
  rows: Math.max(one.rows, other.rows),
});

function sumOf<Key extends string, Count extends Readonly<Record<Key, number>>>(
  one: Count,
  other: Count | undefined,
  keys: readonly Key[],
): Count {
  return {
    ...one,
    ...Object.fromEntries(keys.map((key) => [key, one[key] + (other?.[key] ?? 0)])),
  };
}

/** With `namesScenario`, a fault's sentence says in which scenario it is written. */
export function untestedOf(
  { writtenFaults = [], handlers = [], parts = [] }: Exercised,
  namesScenario = false,
): Untested[] {
  const faults = writtenFaults.filter(({ struck }) => struck === 0);
  return [
    ...faults.map((one) => untestedFault(one, namesScenario)),
    ...handlers.filter(({ accepted }) => accepted === 0).map(untestedHandler),
    ...parts.filter(({ tested }) => tested === 0).map(untestedPart),
  ];
}

function untestedFault(count: FaultCount, namesScenario: boolean): Untested {
  const { scenario, fault, target, at, missed, notDue } = count;
  const where = namesScenario ? ` in ${scenario}` : '';
  const why =
    notDue === missed
      ? 'the workload ended before the fault was due'
      : 'it had no target, or its moment never came';
  const sentence = `the fault ${fault} at ${formatDuration(at)}${where} never struck: ${count.isAfterKnown ? 'a known finding had already ended the run' : why}`;
  return {
    kind: 'fault',
    name: fault,
    item: `fault ${fault}${target === undefined ? '' : ` of ${target}`} at ${formatDuration(at)}`,
    sentence,
    scenario,
  };
}

const NEVER: Readonly<Partial<Record<HandlerCount['kind'], string>>> = {
  timer: 'never ran',
  migration: 'never ran',
  effect: 'was never emitted',
  operation: 'never succeeded',
  moment: 'was never reached',
  rule: 'never had anything to check',
  option: 'was ignored',
};

function untestedHandler({ kind, name, rejected, codes, sentence }: HandlerCount): Untested {
  if (sentence !== undefined) return untestedPart({ kind, name, sentence });
  const why = codes ? `: ${codes.join(', ')}` : '';
  const called =
    rejected === 0 ? 'was never called' : `was never accepted (${rejected} rejected)${why}`;
  const shown = kind === 'moment' ? `"${name}"` : name;
  return untestedPart({
    kind,
    name,
    sentence: `the ${kind} ${shown} ${NEVER[kind] ?? called}${kind === 'operation' ? why : ''}`,
  });
}

/** A result with what its run did not test. A run that did not pass claims nothing, so has none. */
export type JudgedResult = RunResult & { readonly untested: readonly Untested[] };
