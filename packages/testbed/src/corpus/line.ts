/**
 * Campaign results as lines of JSON that are only appended: one line that describes the campaign,
 * then one for each block of seeds that is complete for every scenario. A block ends where the seed
 * number is a multiple of BLOCK, so that two machines that run the same seeds write the same
 * blocks, and duplicates are counted once.
 */

import { createHash } from 'node:crypto';
import { z } from 'zod';
import { IDENTITY_FIELDS, isFullyRandom, type PlannedCall } from '../../../../sim/src/index.ts';
import { buildIdentity } from '../../../support/src/index.ts';
import { COUNTS, knownRuns, NUMBERS, type TallyRecord } from '../campaign/tally.ts';
import type { ScenarioSource } from '../campaign/task.ts';
import type { UnitVerdict } from '../campaign/unit.ts';
import { expectedFrom } from '../campaign/vacuity.ts';
import { systemOf } from '../config/define.ts';
import type { ActiveConfig } from '../config/load.ts';
import { judgedScenarios, loadScenario } from '../scenarios.ts';

export const CORPUS_FORMAT = 2;

/** Seeds per line. */
export const BLOCK = 64;

export type CampaignLine = z.infer<typeof campaign>;
/**
 * Everything that determines the result of a seed: results with different identities cannot be
 * added.
 */
export type CampaignIdentity = Omit<
  CampaignLine,
  'corpus' | 'type' | 'id' | 'configFile' | 'known' | 'waive' | 'judged'
>;
export type SeedsLine = z.infer<typeof seeds>;
export type CorpusLine = CampaignLine | SeedsLine;

const digest = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 16);

export function campaignLine(
  scenarios: readonly ScenarioSource[],
  root: string,
  { config, bundle }: ActiveConfig,
  learned: readonly (readonly string[])[] = [],
): CampaignLine {
  const identity: CampaignIdentity = {
    ...buildIdentity(),
    root,
    config: bundle?.hash ?? null,
    scenarios: scenarios.map((source, index) => ({
      file: source.file,
      hash: digest([source.text, ...(learned[index] ?? [])].join('\n')),
      leavesAllToTheSeed: isFullyRandom(loadScenario(source)),
    })),
    expected: expectedFrom(systemOf(config)),
  };
  const id = identityHash(identity);
  const configFile = bundle?.file ?? null;
  const known = config?.known && { known: config.known };
  const waivers = {
    ...(config?.waive && { waive: config.waive }),
    judged: judgedScenarios(scenarios, config),
  };
  return {
    corpus: CORPUS_FORMAT,
    type: 'campaign',
    id,
    ...identity,
    configFile,
    ...known,
    ...waivers,
  };
}

/** Hashes the identity without the commit: two checkouts with the same code are the same. */
export function identityHash({
  version,
  build,
  root,
  config,
  scenarios,
  expected,
}: CampaignIdentity): string {
  return digest(JSON.stringify([version, build, root, config, scenarios, expected]));
}

/** The same schema for each of these fields. */
function each<Name extends string, Schema>(names: readonly Name[], schema: Schema) {
  return Object.fromEntries(names.map((name) => [name, schema])) as Record<Name, Schema>;
}

const count = z.int().nonnegative();
const counts = z.record(z.string(), z.number().nonnegative());
const hash = z.string().regex(/^[0-9a-f]{16}$/);
const verdict: z.ZodType<UnitVerdict> = z.enum([
  'pass',
  'violation',
  'liveness',
  'inconclusive',
  'mistake',
  'error',
  'nondeterminism',
]);

const outcomes = z.array(
  z.strictObject({
    operation: z.string(),
    ...each(['ok', 'failed', 'open'] as const, count),
    errors: z.array(
      z.strictObject({ message: z.string(), count, varies: z.literal(true).exactOptional() }),
    ),
  }),
);

const ofPrograms = {
  outcomes: outcomes.exactOptional(),
  ...each(['limits', 'sharedChanges'] as const, z.array(z.string()).exactOptional()),
};

const exercised = {
  parts: z
    .array(
      z.strictObject({
        kind: z.enum(['swarm', 'step', 'operation', 'check']),
        ...each(['name', 'sentence'] as const, z.string()),
        tested: count,
      }),
    )
    .exactOptional(),
  writtenFaults: z
    .array(
      z.strictObject({
        ...each(['scenario', 'fault'] as const, z.string()),
        ...each(['id', 'at', 'struck', 'missed', 'notDue'] as const, count),
        target: z.string().exactOptional(),
        isAfterKnown: z.literal(true).exactOptional(),
      }),
    )
    .exactOptional(),
  handlers: z
    .array(
      z.strictObject({
        kind: z.enum([
          'command',
          'query',
          'timer',
          'migration',
          'effect',
          'operation',
          'moment',
          'rule',
          'option',
          'branch',
          'check',
        ]),
        name: z.string(),
        sentence: z.string().exactOptional(),
        ...each(['accepted', 'rejected'] as const, count),
        codes: z.array(z.string()).exactOptional(),
      }),
    )
    .exactOptional(),
  search: z
    .strictObject(each(['operations', 'outcomes', 'steps', 'rows'] as const, count))
    .exactOptional(),
  warnings: z.array(z.string()).exactOptional(),
  tried: z
    .strictObject({
      clusters: count,
      steps: count,
      faults: counts,
      leaderChanges: count.exactOptional(),
    })
    .exactOptional(),
};

const findingFields = each(IDENTITY_FIELDS, z.string().exactOptional());
const findingIdentity = z.strictObject({ ...findingFields, rule: z.string() });

const failure = z.strictObject({
  unit: count,
  scenario: z.string(),
  seed: z.string(),
  verdict,
  rule: z.string().nullable(),
  check: z.string().exactOptional(),
  definition: z.string().exactOptional(),
  sentence: z.string().nullable(),
  culprit: z.string().exactOptional(),
  identity: findingIdentity.exactOptional(),
  known: z.array(findingIdentity).exactOptional(),
  knownCrashes: z
    .array(z.strictObject({ identity: findingIdentity, restarts: count, isCutShort: z.boolean() }))
    .exactOptional(),
  testsClients: z.literal(true).exactOptional(),
  hash: z.string(),
  events: count,
  simulatedMicros: count,
  acknowledged: count,
  bareClusters: count.exactOptional(),
  faults: counts,
  rules: counts,
  messages: counts,
  sometimes: counts,
  ...ofPrograms,
  ...exercised,
  calls: z.array(z.custom<PlannedCall>()).exactOptional(),
  twice: z.boolean(),
  divergence: z.null(),
});

const tally: z.ZodType<TallyRecord> = z.strictObject({
  hash,
  ...each(NUMBERS, count),
  ...each(COUNTS, counts),
  scenarios: z.record(
    z.string(),
    z.strictObject({
      runs: count,
      inconclusive: count,
      simulatedMicros: count,
      ...each(['known', 'endedAtKnown'] as const, count.exactOptional()),
      ...each(['bareClusters', 'bareEvents'] as const, count.exactOptional()),
    }),
  ),
  failures: z.array(failure),
  undecided: z.array(
    z.strictObject({ unit: count, scenario: z.string(), seed: z.string(), reason: z.string() }),
  ),
  tolerated: z
    .array(
      z.strictObject({
        identity: findingIdentity,
        isExpected: z.boolean(),
        runs: count,
        ...each(['restarts', 'cutShort'] as const, count.exactOptional()),
        example: z.strictObject({ unit: count, seed: z.string() }).exactOptional(),
      }),
    )
    .exactOptional(),
  simulated: z.array(count),
  operations: z.array(count),
  ...ofPrograms,
  ...exercised,
});

const names = z.array(z.string()).readonly();

const waive = z.record(z.string(), z.string()).optional();

const campaign = z
  .strictObject({
    corpus: z.literal(CORPUS_FORMAT),
    type: z.literal('campaign'),
    /** Hash of the identity. */
    id: hash,
    version: z.string(),
    commit: z.string(),
    build: z.string(),
    root: z.string(),
    /** Hash of the user's bundled config, or null for the built-in state machine. */
    config: z.string().nullable(),
    /** `file` is the argument for `seedraft run`. `hash` covers its text and its learned seeds. */
    scenarios: z
      .array(z.strictObject({ file: z.string(), hash, leavesAllToTheSeed: z.boolean() }))
      .min(1),
    /**
     * Everything that a sufficient number of such runs must have covered. For a user's protocol
     * only the config defines it, and a machine that merges results may not have the config.
     */
    expected: z.strictObject({
      faults: names,
      rules: names,
      messages: names,
      sometimes: names,
      without: names.exactOptional(),
    }),
    /** Path of the config, if any, for printed commands. It may differ between machines. */
    configFile: z.string().nullable(),
    /** The config's known findings. They are stored because they affect the hash. */
    known: z
      .array(z.strictObject({ ...findingFields, reason: z.string() }))
      .readonly()
      .exactOptional(),
    /** The waivers of the config, and those of each scenario. A merge may have neither file. */
    waive,
    judged: z
      .array(
        z.strictObject({
          name: z.string(),
          waive,
          ...each(['isOneOfShipped', 'hasSearch', 'hasRare'] as const, z.boolean().optional()),
        }),
      )
      .exactOptional(),
  })
  .readonly();

const seeds = z
  .strictObject({
    corpus: z.literal(CORPUS_FORMAT),
    type: z.literal('seeds'),
    /** Id of the campaign. */
    id: hash,
    first: count,
    last: count,
    /** Real time that the machine spent since the previous line. */
    wallSeconds: z.number().nonnegative(),
    tally,
  })
  .readonly();

/** Parses one line of a results file, or returns an error message. */
export function parseLine(text: string): CorpusLine | { readonly error: string } {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { error: 'is not JSON' };
  }

  const format = (value as { corpus?: unknown } | null)?.corpus;
  if (format !== CORPUS_FORMAT) {
    return typeof format === 'number'
      ? { error: wrongFormat(format) }
      : { error: 'is not a line of a file that `fuzz --results` wrote' };
  }

  const parsed = ((value as CorpusLine).type === 'campaign' ? campaign : seeds).safeParse(value);
  if (!parsed.success) return { error: `is invalid: ${problemOf(parsed.error)}` };
  const error = validateLine(parsed.data);
  return error === null ? parsed.data : { error };
}

/** Format 1 does not contain the expected coverage. */
const wrongFormat = (format: number): string =>
  `has format ${format}; this seedraft reads ${CORPUS_FORMAT}: ` +
  'merge these files with the version that wrote them, or run their seeds again';

/**
 * Whether the JSON text ends before it is complete. Then the writing process was interrupted; any
 * other error has a different cause.
 */
export function isTorn(text: string): boolean {
  if (!text.startsWith('{')) return false;
  let depth = 0;
  let inString = false;
  for (let at = 0; at < text.length; at += 1) {
    const char = text[at];
    if (inString && char === '\\') at += 1;
    else if (char === '"') inString = !inString;
    else if (!inString && (char === '{' || char === '[')) depth += 1;
    else if (!inString && (char === '}' || char === ']')) depth -= 1;
  }
  return inString || depth > 0;
}

/** Detects lines that were changed by hand, which the schema cannot. */
function validateLine(parsed: CorpusLine): string | null {
  if (parsed.type === 'campaign') {
    return parsed.id === identityHash(parsed) ? null : 'has an id that does not match its campaign';
  }

  const { first, last, tally: found } = parsed;
  if (last < first) return `is damaged: its range ${first}..${last} covers no seed`;
  const outcomes = found.passed + found.inconclusive + found.failures.length + knownRuns(found);
  const runs = Object.values(found.scenarios).reduce((sum, one) => sum + one.runs, 0);
  const lengths = [outcomes, runs, found.simulated.length, found.operations.length];
  return lengths.every((length) => length === found.units)
    ? null
    : 'is damaged: its count of runs does not add up';
}

function problemOf(error: z.ZodError): string {
  const [issue] = error.issues;
  return issue === undefined ? 'unknown reason' : `${issue.path.join('.')}: ${issue.message}`;
}
