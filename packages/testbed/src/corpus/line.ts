/**
 * The records of a campaign, as lines of JSON that are only appended. packages/store/FORMAT.md
 * describes them. recorder.ts writes them, and merge.ts adds them up.
 */

import { z } from 'zod';
import { IDENTITY_FIELDS, type PlannedCall } from '../../../../sim/src/index.ts';
import { COUNTS, knownRuns, NUMBERS, type TallyRecord } from '../campaign/tally.ts';
import type { UnitResult, UnitVerdict } from '../campaign/unit.ts';
import { CORPUS_FORMAT, FORMAT_WITHOUT_SHARDS, identityHash } from './identity.ts';

export type CampaignLine = z.infer<typeof campaign>;
export type ShardLine = z.infer<typeof shard>;
export type SeedsLine = z.infer<typeof seeds>;
export type EndLine = z.infer<typeof end>;
export type CorpusLine = z.infer<typeof line>;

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
  'unfinished',
  'known',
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

const run: z.ZodType<UnitResult> = z.strictObject({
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
  firstKnown: findingIdentity.exactOptional(),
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
  failures: z.array(run),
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

const corpus = z.literal([FORMAT_WITHOUT_SHARDS, CORPUS_FORMAT]);

const campaign = z
  .strictObject({
    corpus,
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
      .readonly()
      .exactOptional(),
    /** What looked wrong in the config. */
    warnings: names.exactOptional(),
    /** The notes on scenarios that run long after their last fault. Shown only if nothing fails. */
    calmTails: names.exactOptional(),
  })
  .readonly();

/** `id` is that of the campaign. */
const ofCampaign = { corpus, id: hash };
const range = { first: count, last: count };

/** A process begins. Without `--shard`, it is shard 1 of 1. */
const shard = z.strictObject({
  ...ofCampaign,
  type: z.literal('shard'),
  ...each(['index', 'count'] as const, z.int().positive()),
  /** The seeds of all shards together. */
  whole: z.strictObject(range),
  /** Without `--seeds`, the time decides how many seeds run. */
  isOpenEnded: z.boolean(),
  /** That of `--for`, in ms. */
  timeLimit: z.number().nonnegative().exactOptional(),
  /** If set, only so many first seeds decide whether enough was tested. */
  minSeeds: count.exactOptional(),
  failOnUntested: z.boolean(),
});

/** The hashes of the files that simulated programs have read, by path. */
const files = z.strictObject({
  ...ofCampaign,
  type: z.literal('files'),
  hashes: z.record(z.string(), hash),
});

/** A block of seeds that is complete for every scenario. */
const seeds = z.strictObject({
  ...ofCampaign,
  type: z.literal('seeds'),
  ...range,
  /** Real time that the machine spent since the previous block. */
  wallSeconds: z.number().nonnegative(),
  tally,
});

/** The shard with the seeds from `first` to `last` has ended. */
const end = z.strictObject({
  ...ofCampaign,
  type: z.literal('end'),
  ...range,
  /** The first seed that it has not completed. */
  next: count,
  timeLimit: z.number().nonnegative().exactOptional(),
  reason: z.enum(['seeds', 'time', 'failure', 'futility', 'interruption']),
  /** Those that are in no block, and those that gave another result when they were saved. */
  failures: z.array(run).readonly(),
  /** The runs of the search without a cluster that have ended at a known finding. */
  knownAlone: z.array(run).readonly(),
  withoutFaults: run.exactOptional(),
  /** Why runs that are in no block were inconclusive. */
  uncountedReasons: names.exactOptional(),
});

const line = z.discriminatedUnion('type', [campaign, shard, files, seeds, end]);

/** Parses one line of a results file, or returns an error message. */
export function parseLine(text: string): CorpusLine | { readonly error: string } {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return { error: 'is not JSON' };
  }

  const format = (value as { corpus?: unknown } | null)?.corpus;
  if (!corpus.safeParse(format).success) {
    return typeof format === 'number'
      ? { error: wrongFormat(format) }
      : { error: 'is not a line of a file that `fuzz --results` wrote' };
  }

  const parsed = line.safeParse(value);
  if (!parsed.success) return { error: `is invalid: ${problemOf(parsed.error)}` };
  const error = validateLine(parsed.data);
  return error === null ? parsed.data : { error };
}

/** Format 1 does not contain the expected coverage. */
const wrongFormat = (format: number): string =>
  `has format ${format}; this seedraft reads ${FORMAT_WITHOUT_SHARDS} and ${CORPUS_FORMAT}: ` +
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

  if (parsed.type !== 'seeds') return null;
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
