/** The file of learned seeds (docs/formats.md). */
import { existsSync, realpathSync } from 'node:fs';
import { z } from 'zod';
import { UsageError } from '../exit-codes.ts';
import { readText } from '../read-text.ts';
import { replaceFile } from '../replace-file.ts';

const FORMAT = 1;
const LARGEST_MEBIBYTES = 16;

/** By the name of their scenario, the best first. */
export type SeedsByScenario = ReadonlyMap<string, readonly string[]>;

const schema = z.strictObject({
  learnedSeeds: z.literal(FORMAT),
  scenarios: z.array(z.strictObject({ name: z.string(), seeds: z.array(z.string().min(1)) })),
});

/** `flag`: the option that names the file. Throws UsageError. */
export function readSeedsFile(flag: string, file: string): SeedsByScenario {
  const name = `${flag} ${file}`;
  const value = parsed(readText(file, { name, mostMebibytes: LARGEST_MEBIBYTES }));
  const { data } = schema.safeParse(value);
  if (data !== undefined) {
    return new Map(data.scenarios.map((one) => [one.name, [...new Set(one.seeds)]]));
  }
  const format = (value as { learnedSeeds?: unknown } | null)?.learnedSeeds;
  const cause =
    typeof format === 'number' && format > FORMAT
      ? `has format ${format}, and this seedraft reads ${FORMAT}`
      : 'is no file of learned seeds, or is damaged';
  throw new UsageError(`${name} ${cause}. Learn them anew, with --learn and a new file.`);
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

export function writeSeedsFile(file: string, learned: SeedsByScenario): void {
  const scenarios = [...learned].map(([name, seeds]) => ({ name, seeds }));
  const text = `${JSON.stringify({ learnedSeeds: FORMAT, scenarios }, null, 2)}\n`;
  replaceFile(existsSync(file) ? realpathSync(file) : file, text);
}
