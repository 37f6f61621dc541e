/**
 * Builds the example for each error in a scenario file: valid YAML, close to what the user wrote.
 */
import type { ZodType } from 'zod';
import { takesDuration } from './expand-faults.ts';
import { isStep, keysOfFaults, kindNamed } from './fault-line.ts';
import type { Problem } from './problems.ts';
import { scenarioSchema } from './schema.ts';
import { fieldOf, keysOf, schemaAt, unwrap } from './schema-walk.ts';
import { ISOLATE } from './short-forms.ts';

type Fields = Record<string, unknown>;

const CRASH = { at: '1s', crash: 'leader', restart: '500ms' };
const EVERY = { at: '1s', every: '1s', times: 3 };

/** Formats a value as YAML on one line. */
export function flow(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(flow).join(', ')}]`;
  if (typeof value === 'string' && !/^[\w$][\w$ .%/-]*$/.test(value)) return JSON.stringify(value);
  if (typeof value !== 'object' || value === null) return String(value);
  const fields = Object.entries(value).map(([key, one]) => `${flow(key)}: ${flow(one)}`);
  return `{ ${fields.join(', ')} }`;
}

export const WHOLE_EXAMPLE = flow({ name: 'failover', workload: { for: '3s' }, faults: [CRASH] });

/**
 * Example values for the scenario keys for which nothing in SAMPLES would be valid. An error in a
 * nested key gets the example of the key above it.
 */
const VALUES: Readonly<Fields> = {
  name: 'failover',
  story: 'The leader crashes.',
  seeds: [3, 17],
  waive: { 'command redeem': 'needs a code from an email' },
  clocks: { n1: { offset: '900ms', drift: '200ppm' } },
  schedule: ['tick n1', 'persisted n1'],
  calls: [{ wait: 1000 }],
  search: 'steps',
  date: '2027-01-01',
  races: 'all',
  raceStep: 'deposit',
  swarm: ['network', 'process'],
  expect: 'violation S3',
  'archive.refuses': ['writes'],
  'cluster.raft.electionTimeout': [150, 300],
  'cluster.raft.heartbeatInterval': 50,
  'cluster.mixed': [{ electionTimeout: [150, 300] }],
  'cluster.tables': { migratedRows: 2 },
  'cluster.logs': { n1: [1, 1, 4] },
  'cluster.terms': { n1: 4 },
  'cluster.priorities': { n1: 1 },
  'disk.crash': { kept: 1, dropped: 1, torn: 1 },
  'workload.mix': { get: 5, put: 4 },
  'workload.reads': { linearizable: 4, stale: 1 },
  'workload.for': '5s',
  'workload.largeValues': [1_000_000],
  'workload.calls': [{ at: '1s', f: 'deposit', input: 5 }],
};

/** Candidate example values. The first one that a field's schema accepts is used. */
const SAMPLES: readonly unknown[] = [
  true,
  '5%',
  '500ms',
  3,
  100,
  '8Mbit/s',
  'leader',
  'n1',
  'new',
  ['AppendEntries'],
  ['n1'],
  ['new'],
  [['n1'], ['n2', 'n3']],
];

function sampleOf(field: ZodType): unknown {
  const {
    shape,
    entries,
    values = [],
  } = unwrap(field).def as {
    readonly values?: readonly unknown[];
    readonly shape?: Record<string, ZodType>;
    readonly entries?: Fields;
  };
  const [first] = Object.entries(shape ?? {});
  if (first !== undefined) return { [first[0]]: sampleOf(first[1]) };
  return [...values, ...Object.values(entries ?? {}), ...SAMPLES].find(
    (one) => field.safeParse(one).success,
  );
}

/**
 * Builds the example for one error. For a user's system, `members` gives the names to use as
 * targets of faults, since that system may have no `leader`.
 */
export function exampleFor(
  { path, suggestion }: Problem,
  scenario: unknown,
  members: readonly string[] | undefined,
): string {
  const isKnown = (keys: Problem['path']): boolean => schemaAt(scenarioSchema, keys) !== null;
  const meant = suggestion === null || isKnown(path) ? path : [...path.slice(0, -1), suggestion];
  if (meant[0] === 'faults') {
    const line = (Object(scenario).faults as unknown[] | undefined)?.[Number(path[1])];
    const lines = flow(faultExample(Object(line), path.slice(2).map(String), suggestion));
    return `faults: ${members ? lines.replaceAll(/\bleader\b/g, members[0]!) : lines}`;
  }
  const keys = meant.filter((_, at) => isKnown(meant.slice(0, at + 1))).map(String);
  const [top] = keys;
  if (top === undefined || !keysOf(scenarioSchema).includes(top)) return WHOLE_EXAMPLE;
  return `${top}: ${flow(valueAt(fieldOf(scenarioSchema, top)!, top, keys.slice(1)))}`;
}

/** The example for `queueBytes` includes `bandwidth`, since it is invalid without one. */
const QUEUE = { bandwidth: '8Mbit/s', queueBytes: 65_536 };

/**
 * Returns an example value for the field at `path`, including the given nested keys if it has them.
 */
function valueAt(field: ZodType, path: string, [next = '', ...below]: readonly string[]): unknown {
  if (Object.hasOwn(VALUES, path)) return VALUES[path];
  const { shape } = unwrap(field).def as { readonly shape?: Record<string, ZodType> };
  if (shape === undefined) return sampleOf(field);
  if (next === 'queueBytes') return QUEUE;
  if (next === 'operations') return { mix: VALUES['workload.mix'] };
  const key = Object.hasOwn(shape, next) ? next : path === 'workload' ? 'for' : keysOf(field)[0]!;
  return { [key]: valueAt(shape[key]!, `${path}.${key}`, below) };
}

/** Example parameters for the faults that need more than a target. */
const NEEDED: Readonly<Record<string, Fields>> = {
  network: { drop: '20%' },
  partition: { partition: 'leader' },
  'clock-drift': { drift: '1%' },
  'clock-step': { by: '2s' },
  'wall-clock-step': { by: '2s' },
  'disk-stall': { stall: '500ms' },
  'client-storm': { 'client-storm': '300%' },
  crash: { restart: '500ms' },
  own: { own: 'lying' },
};

/** Returns example lines that use the same fault as `line`, and show the key at `path`. */
function faultExample(line: Fields, path: readonly string[], suggestion: string | null): Fields[] {
  const [name = kindNamed(suggestion ?? '') ? suggestion! : 'crash'] = keysOfFaults(line);
  if (isStep(name))
    return [
      { at: '1s', crash: 'leader' },
      { at: '2s', [name]: name === 'heal' ? 'all' : 'leader' },
    ];

  const { schema, main: direct, name: fault } = kindNamed(name)!;
  const main = name === ISOLATE ? 'target' : direct;
  const sample = (key: string): unknown => sampleOf(fieldOf(schema, key)!);
  const example: Fields = {
    [name]: main === undefined ? true : sample(main),
    ...NEEDED[name],
  };
  if (takesDuration(fault) && !('restart' in example)) example.for = '1s';

  const known = keysOf(schema);
  const written = path[path[0] === name ? 1 : 0];
  const key = written === undefined || known.includes(written) ? written : (suggestion ?? written);
  if (name === 'partition' && (key === 'groups' || Array.isArray(line.partition)))
    example.partition = [['n1'], ['n2', 'n3']];
  else if (key === 'queueBytes' && known.includes(key)) Object.assign(example, QUEUE);
  else if (key !== undefined && key !== main && known.includes(key)) example[key] ??= sample(key);
  else if (Array.isArray(line[name]) && main === 'target') example[name] = ['n1', 'n2'];

  const repeats = ['every', 'times', 'until'].includes(key ?? '') && !known.includes(key!);
  const isRanged =
    key === 'at' && (Array.isArray(line.at) || /\w *(\.\.|-| to )/.test(flow(line.at)));
  const timing = repeats ? EVERY : { at: isRanged ? '1s..2s' : '1s' };
  if (key === 'for' && takesDuration(fault)) {
    delete example.restart;
    example.for = '1s';
  }
  const trigger = key === 'trigger' && { trigger: { sent: 'Prepare' } };
  return [{ ...timing, ...example, ...trigger }];
}
