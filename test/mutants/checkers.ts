/**
 * Trials of bugs in the checkers themselves. A broken history checker must contradict a golden
 * history or claim (test/check), whose verdict a person has given. A disabled rule must miss a bug
 * that it finds otherwise. A checker that passed bad runs would make every other test worthless.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Operation } from 'seedraft/check';
import type * as Check from '../../packages/check/src/index.ts';
import type * as Sim from '../../sim/src/index.ts';
import { type Golden, readGoldens } from '../check/golden.ts';
import { CHECKERS } from '../check/mutants.ts';
import { buildWith } from './build.ts';
import { HuntProcess, seedRange, targetOf } from './hunt-process.ts';
import type { Planted } from './mutant.ts';
import { MUTANTS } from './mutants.ts';
import { BLINDINGS, type Blinding } from './planted/rules.ts';
import { ROOT } from './root.ts';

/** The outcome of the trial of a bug in a checker or a program. */
export interface Outcome {
  readonly id: string;
  readonly title: string;
  readonly caught: boolean;
  /**
   * What caught it: the golden histories that it contradicts, the mutant that it misses, or a test.
   * If it was not caught, the reason, where there is one.
   */
  readonly by: readonly string[];
  readonly seconds: number;
}

/** The module test/check/history-checker.ts, possibly with a planted bug. */
type Checker = typeof Check & Pick<typeof Sim, 'assertHistory'>;

interface Claim {
  readonly story: string;
  readonly expect: 'linearizable' | 'inconclusive' | 'LIN';
  readonly maxSteps?: number;
  readonly history: readonly Operation[];
}

export const CHECKER_IDS: readonly string[] = [...CHECKERS, ...BLINDINGS].map(({ id }) => id);

export async function tryChecker(id: string, folder: string): Promise<Outcome> {
  const began = performance.now();
  const blinding = BLINDINGS.find((known) => known.id === id);
  const bug = blinding ?? CHECKERS.find((known) => known.id === id);
  if (bug === undefined) throw new Error(`unknown checker bug: ${id}`);
  const by = blinding
    ? await missedBy(blinding, folder)
    : contradicted(await buildChecker([bug], folder));
  const seconds = Math.round(performance.now() - began) / 1000;
  if (by instanceof Error)
    return { id, title: bug.title, caught: false, by: [by.message], seconds };
  return { id, title: bug.title, caught: by.length > 0, by, seconds };
}

// --- history checkers

export async function buildChecker(planted: readonly Planted[], folder: string): Promise<Checker> {
  const file = path.join(folder, `${planted[0]?.id ?? 'clean'}.mjs`);
  await buildWith(planted, 'test/check/history-checker.ts', file);
  return (await import(/* @vite-ignore */ pathToFileURL(file).href)) as Checker;
}

/**
 * Names the golden histories and claims on which the checker gives a wrong verdict or throws.
 */
export function contradicted(checker: Checker): string[] {
  const histories = readGoldens().filter((golden) => !agreesOn(checker, golden));
  const claims = readClaims().filter(([, claim]) => verdictOn(checker, claim) !== claim.expect);
  return [...histories.map(({ name }) => name), ...claims.map(([name]) => name)];
}

function agreesOn(checker: Checker, golden: Golden): boolean {
  const parsed = checker.parseOperations(golden.text, golden.format);
  if (!parsed.ok) return false;
  const models = [checker.register(), checker.casRegister(), checker.kv(), checker.namespacedKv()];
  const model = models.find(({ name }) => name === golden.model);
  if (model === undefined) return false;
  return (['depth-first', 'sweep'] as const).every((strategy) => {
    const options = { maxSteps: 10_000, windowSteps: 0, strategy };
    try {
      const { verdict } = checker.checkLinearizability(parsed.operations, model, options);
      return verdict === golden.expect;
    } catch {
      return false;
    }
  });
}

function readClaims(): [name: string, claim: Claim][] {
  const folder = path.join(ROOT, 'test/check/claims');
  const names = readdirSync(folder).sort();
  return names.map((name) => {
    const claim = JSON.parse(readFileSync(path.join(folder, name), 'utf8')) as Claim;
    return [name, claim];
  });
}

function verdictOn(checker: Checker, { history, maxSteps }: Claim): string {
  const operations = history.map((operation) => ({ ...operation }));
  try {
    const options = { blackBox: false, ...(maxSteps !== undefined && { maxSteps }) };
    return checker.assertHistory(operations, options).outcome;
  } catch (thrown) {
    return (thrown as { rule?: string }).rule ?? 'error';
  }
}

// --- disabled rules

/** Seeds within which the rule must find the bug. */
const SEEDS = seedRange(1, 20);

/**
 * Describes the run in which the disabled rule misses a bug that it finds otherwise. Returns no run
 * if the bug is still found, which means that the patch disables nothing, and an error if even the
 * intact rule does not find it.
 */
async function missedBy(blinding: Blinding, folder: string): Promise<string[] | Error> {
  const { mutant: id, rule, scenario } = blinding.golden;
  const mutant = MUTANTS.find((known) => known.id === id);
  if (mutant === undefined) throw new Error(`${blinding.id} refers to the unknown mutant ${id}`);

  const find = async (planted: readonly Planted[], seeds: readonly string[]) => {
    const hunter = await HuntProcess.plant(planted, folder);
    try {
      const targets = [targetOf(scenario, seeds)];
      return (await hunter.hunt({ rules: [rule], retriesAlone: true, targets })).found;
    } finally {
      await hunter.stop();
    }
  };

  const found = await find([mutant], SEEDS);
  if (found === null) return new Error(`the intact ${rule} does not find ${id} in ${scenario}`);
  const isSeen = (await find([mutant, blinding], [found.seed])) !== null;
  return isSeen ? [] : [`${id} in ${scenario}, seed ${found.seed}`];
}
