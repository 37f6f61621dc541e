/** The file of learned seeds (packages/store/FORMAT.md). */
import { appendFileSync, realpathSync } from 'node:fs';
import { z } from 'zod';
import { readText, replaceFile, sanitizeLine, UsageError } from '../../../support/src/index.ts';

const FORMAT = 1;
const MAX_MEBIBYTES = 16;

/** The learned seeds by scenario name, best first. */
export type SeedsByScenario = ReadonlyMap<string, readonly string[]>;

const schema = z.strictObject({
  learnedSeeds: z.literal(FORMAT),
  scenarios: z.array(z.strictObject({ name: z.string(), seeds: z.array(z.string().min(1)) })),
});

/** Reads the file. `flag` is the option that named it, for error messages. Throws UsageError. */
export function readSeedsFile(flag: string, file: string): SeedsByScenario {
  const name = `${flag} ${file}`;
  const value = parsed(name, readText(file, { name, maxMebibytes: MAX_MEBIBYTES }));
  const { data, error } = schema.safeParse(value);
  if (data !== undefined) {
    return new Map(data.scenarios.map((one) => [one.name, [...new Set(one.seeds)]]));
  }

  const format = (value as { learnedSeeds?: unknown } | null)?.learnedSeeds;
  if (typeof format === 'number' && format > FORMAT) {
    throw new UsageError(
      `${name} has format ${format}; this seedraft reads ${FORMAT}. Upgrade seedraft.`,
    );
  }
  throw refusal(name, z.prettifyError(error).replace('✖ ', '').split('\n', 2).join(''));
}

function parsed(name: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw refusal(name, (error as Error).message);
  }
}

const refusal = (name: string, why: string): UsageError =>
  new UsageError(
    `${name} is not a file of learned seeds (${sanitizeLine(why)}). Learn into a new file: use --learn new-seeds.json in place of this option.`,
  );

export function writeSeedsFile(file: string, learned: SeedsByScenario): void {
  const scenarios = [...learned].map(([name, seeds]) => ({ name, seeds }));
  const text = `${JSON.stringify({ learnedSeeds: FORMAT, scenarios }, null, 2)}\n`;
  // Fails for a file that is read-only, and creates the one that a link names.
  appendFileSync(file, '');
  replaceFile(realpathSync(file), text);
}
