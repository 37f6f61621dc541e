/**
 * Expands the lines of a scenario's `faults:` into single faults with fixed times. Only this file
 * handles repetition, time ranges, lists of targets, and `heal` and `restart` lines; the resulting
 * plan has none of them.
 */
import { faultNamed } from '../faults/index.ts';
import { MEMBER_NAME } from '../faults/target.ts';
import type { FaultPlan, Plan } from '../plan/plan.ts';
import { seriesSeed } from '../plan/search.ts';
import { isSoloSeed } from '../plan/solo-seeds.ts';
import { expandSeed, Randomness } from '../time/random.ts';
import type { Range } from '../time/range.ts';
import { endOfFaults } from './defaults.ts';
import { type FaultLine, isStep, type WrittenLine } from './fault-line.ts';
import type { Problem } from './problems.ts';
import type { Scenario } from './schema.ts';
import { lineageOf } from './variation.ts';

/** The most faults that expanding `every` and lists of targets may add to a scenario. */
export const MAX_ADDED = 1_000;
/** The downtime in µs when a `restart` line names a member that no earlier line has crashed. */
const DOWNTIME = 100_000;

/**
 * Picks a value from a range such as `1s..3s`. `position` is the index of its line in `faults:`.
 */
type Choose = (range: Range, position: number, purpose: string) => number;

export interface Expansion {
  readonly faults: readonly FaultLine[];
  /** For each fault, the index of the line in `faults:` that it came from. */
  readonly positions: readonly number[];
  readonly problems: readonly Problem[];
}

type Expanded = { -readonly [Key in keyof FaultLine]: FaultLine[Key] } & { position: number };

const varies = (range: Range | undefined): boolean => range !== undefined && range[0] < range[1];

export const hasRanges = ({ at, duration, every, ranges }: WrittenLine): boolean =>
  [at, duration, every, ...Object.values(ranges)].some(varies);

export const isEndless = ({ every, until, times }: WrittenLine): boolean =>
  every !== undefined && until === undefined && times === undefined;

/** Whether the fault has a duration, or can be healed. */
export const takesDuration = (fault: string): boolean =>
  faultNamed(fault)?.window !== undefined || isCrash(fault);

const isCrash = (fault: string): boolean => fault === 'crash' || fault === 'crash-all';

/**
 * Expands the ranges in the three ways most likely to be invalid, for validation: everything
 * earliest (the most faults), everything latest, and late faults with early `heal` and `restart`
 * steps.
 */
export function extremesOf(lines: readonly WrittenLine[], end: number): Expansion[] {
  const earliest = expand(lines, end, ([least]) => least);
  if (!lines.some(hasRanges)) return [earliest];
  const opposite: Choose = (range, position) => range[isStep(lines[position]!.fault) ? 0 : 1];
  return [earliest, expand(lines, end, ([, most]) => most), expand(lines, end, opposite)];
}

/**
 * Removes all explicit and random faults. That includes `ranged`, which holds the unexpanded
 * fault lines if any of them has a range such as `1s..3s`.
 */
export function withoutFaults({ ranged: _, ...scenario }: Scenario): Scenario {
  return { ...scenario, faults: [], swarm: [] };
}

/** Returns the scenario with the times that this seed draws from its ranges. */
export function withDrawnTimes(given: Scenario, seed: string): Scenario {
  const { ranged, ...scenario } = given;
  if (ranged === undefined) return given;
  const randomness = new Randomness(expandSeed(lineageOf(seriesSeed(seed))[0]!));
  const { faults, positions } = expand(
    ranged,
    endOfFaults(scenario.workload),
    ([least, most], position, purpose) => {
      const unit = least % 1_000 === 0 && most % 1_000 === 0 ? 1_000 : 1;
      const draw = randomness.draw('plan.ranges', position);
      return unit * draw.between(purpose, least / unit, most / unit);
    },
  );
  // How often a line repeats can vary by seed, so number the faults as if every line repeated as
  // often as it can. A fault then has the same id under every seed, which a campaign needs in order
  // to count how often it struck.
  const earliest = expand(ranged, endOfFaults(scenario.workload), ([least]) => least);
  const numbered = faults.map((fault, index) => {
    const position = positions[index]!;
    const id = earliest.positions.indexOf(position) + index - positions.indexOf(position);
    return { ...fault, id: fault.id ?? id };
  });
  return { ...scenario, faults: numbered };
}

/**
 * Returns the plan's faults that the scenario lists explicitly, each at its earliest possible time.
 */
export function writtenFaultsOf(scenario: Scenario, { seed, faults }: Plan): readonly FaultPlan[] {
  if (isSoloSeed(seed)) return [];
  const written = faults.slice(0, withDrawnTimes(scenario, seed).faults.length);
  if (scenario.ranged === undefined) return written;
  const times = new Map(scenario.faults.map(({ id, at }, index) => [id ?? index, at]));
  return written.map((one) => ({ ...one, at: times.get(one.id) ?? one.at }));
}

/** Expands the lines into single faults, for a run that ends at the time `end`. */
function expand(written: readonly WrittenLine[], end: number, choose: Choose): Expansion {
  const lines = written.map((line) => asCrash(line, written));
  const all: Expanded[] = [];
  const problems: Problem[] = [];
  for (const [position, line] of lines.entries()) {
    const before = all.length;
    for (const one of occurrencesOf(line, position, end, choose)) {
      if (all.push(one) <= position + 1 + MAX_ADDED) continue;
      const message = `repetition and lists may add at most ${MAX_ADDED} faults to a scenario; repeat less often, or add until or times`;
      return { faults: [], positions: [], problems: [problem(position, 'every', message)] };
    }
    if (line.every !== undefined && (line.until ?? 0) > end) {
      const message = `this fault repeats until ${line.until! / 1e6} s, and the run ends at ${end / 1e6} s; raise workload.for`;
      problems.push(problem(position, 'until', message));
    }
    if (line.id !== null && all.length > before + 1)
      problems.push(
        problem(
          position,
          'id',
          'this line stands for several faults, which cannot share one id; remove its id',
        ),
      );
  }

  const faults = all.filter(({ fault }) => !isStep(fault));
  const steps = all.filter(({ fault }) => isStep(fault)).sort((one, other) => one.at - other.at);
  const useful = new Set(steps.filter((step) => endFaults(step, faults)).map(keyOf));
  for (const step of steps) {
    if (useful.has(keyOf(step))) continue;
    useful.add(keyOf(step));
    problems.push(problem(step.position, step.fault, endsNothing(step)));
  }
  return {
    faults: faults.map(({ position: _, ...fault }) => fault),
    positions: faults.map(({ position }) => position),
    problems,
  };
}

const keyOf = ({ position, parameters }: Expanded): string => `${position} ${parameters.target}`;

const problem = (position: number, key: string, message: string): Problem => ({
  path: ['faults', position, key],
  message,
  suggestion: null,
});

/**
 * Yields each occurrence of a line. The first, and any that `times` asks for, are yielded even
 * after the end of the run, so that validation can report them.
 */
function* occurrencesOf(
  line: WrittenLine,
  position: number,
  end: number,
  choose: Choose,
): Generator<Expanded> {
  const { id, fault, trigger, every, until, times } = line;
  let at = choose(line.at, position, 'at');
  for (let count = 0; count < (every ? (times ?? Infinity) : 1); count += 1) {
    const pick = (range: Range, name: string): number =>
      choose(range, position, `${name} ${count}`);
    const duration = until !== undefined && !every ? until - at : pick(line.duration, 'for');
    const isTooLate = times === undefined && (at >= end || at + duration > end);
    if (count > 0 && (isTooLate || at >= (until ?? Infinity))) return;

    for (const [target, given] of line.each.entries()) {
      const parameters = { ...given };
      for (const [key, range] of Object.entries(line.ranges))
        parameters[key] = pick(range, `${key} ${target}`);
      yield { id, at, duration, fault, parameters, ...(trigger && { trigger }), position };
    }
    if (every) at += pick(every, 'every');
  }
}

const targetOf = (fault: string, { target }: FaultLine['parameters']): unknown =>
  fault === 'crash-all' ? 'all' : target;

const isName = (target: unknown): boolean => MEMBER_NAME.test(String(target));

/** The latest time by which the members that this line crashes have restarted automatically. */
function latestEnd(line: WrittenLine, { restart = Infinity }: FaultLine['parameters']): number {
  const { at, duration, every, until, times = Infinity, ranges } = line;
  const lasts = Math.min(duration[1] || Infinity, ranges.restart?.[1] ?? Number(restart));
  if (every === undefined) return Math.min(until ?? Infinity, at[1] + lasts);
  return Math.min(until ?? Infinity, at[1] + (times - 1) * every[1]) + lasts;
}

/** Turns a `restart` into a short crash if no earlier line can have left its target down. */
function asCrash(line: WrittenLine, lines: readonly WrittenLine[]): WrittenLine {
  if (line.fault !== 'restart') return line;
  const down = lines
    .filter((one) => isCrash(one.fault) && one.at[0] < line.at[1])
    .flatMap((one) =>
      one.each
        .filter((given) => latestEnd(one, given) > line.at[0])
        .map((given) => targetOf(one.fault, given)),
    );
  const mayBeDown = ({ target }: FaultLine['parameters']): boolean =>
    down.some((one) => one === target || !isName(one) || !isName(target));
  if (line.each.some(mayBeDown)) return line;
  const { schema } = faultNamed('crash')!;
  const each = line.each.map(({ target }) => ({
    ...schema.parse({ target, disk: 'kept' }),
    restart: DOWNTIME,
  }));
  return { ...line, fault: 'crash', each };
}

/**
 * Ends the active faults that a `heal` or `restart` step names. Returns false if there are none.
 */
function endFaults(step: Expanded, faults: readonly Expanded[]): boolean {
  const { target: named } = step.parameters;
  const ended = faults.filter(({ fault, at, duration, parameters, trigger }) => {
    const lasts = Math.min(duration || Infinity, Number(parameters.restart ?? Infinity));
    if (trigger || !takesDuration(fault) || at >= step.at || at + lasts <= step.at) return false;
    if (step.fault === 'restart' && !isCrash(fault)) return false;
    const { group, aliases = [] } = faultNamed(fault)!;
    const names = ['all', fault, ...aliases, group, targetOf(fault, parameters)];
    return names.includes(named) || (named === 'network' && fault === 'partition');
  });
  for (const fault of ended) fault.duration = step.at - fault.at;
  return ended.length > 0;
}

function endsNothing({ fault, at, parameters: { target } }: Expanded): string {
  const which = target === 'all' ? '' : ` of ${target}`;
  return fault === 'heal'
    ? `no fault${which} is in force at ${at / 1e6} s; heal ends earlier faults that have no trigger`
    : `no crash${which} is in force at ${at / 1e6} s; give restart the same target as the earlier crash, or write restart: all`;
}
