/** The options of `Raft.create`: defaults for all that a driver need not decide, and validation. */
import { firstConfiguration, type MemberId, newMember } from './configuration.ts';
import type { Entry, HardState, Index, SnapshotMetadata } from './message.ts';
import { defaultConfig, type RaftConfig, type RaftOptions, validateConfig } from './options.ts';
import { validateRecovered, validateStoredKeys, validateStoredLog } from './validate-stored.ts';

export interface CreateOptions {
  readonly id: MemberId;
  /**
   * The voters with which the cluster was bootstrapped, the same at every start. Empty for a member
   * that is added to a running cluster.
   */
  readonly voters: readonly MemberId[];
  /** Settings that differ from `defaultConfig`. */
  readonly config?: Partial<RaftConfig>;
  /** What earlier starts have persisted. Default: nothing. */
  readonly stored?: Stored;
  /** The member's clock in milliseconds. Default 0. */
  readonly at?: number;
  /**
   * A 32-bit integer for reproducible runs. It must be new for each start, since it keeps replies
   * to an earlier start apart. Default: a random one.
   */
  readonly seed?: number;
}

/** The sum of a member's `persist` effects. */
export interface Stored {
  readonly hardState?: HardState;
  readonly entries?: readonly Entry[];
  /** The latest snapshot. The state machine must have been restored from it. */
  readonly snapshot?: SnapshotMetadata | null;
  readonly repairUntil?: Index;
}

const KEYS = ['id', 'voters', 'config', 'stored', 'at', 'seed'];

/** Fills in the defaults. If options are invalid, one TypeError lists all their errors. */
export function completeOptions(options: CreateOptions): RaftOptions {
  const { id, voters, stored = {}, at = 0, seed = randomSeed() } = options;
  const config = { ...defaultConfig, ...options.config };

  const errors = [...validateKeys(options), ...validateConfig(config)];
  if (!isId(id)) errors.push(`id must be an integer of at least 1, not ${id}.`);
  if (!Array.isArray(voters) || !voters.every(isId) || new Set(voters).size < voters.length) {
    errors.push('voters must be a list of different ids, such as [1, 2, 3].');
  }
  if (!Number.isSafeInteger(at)) errors.push(`at must be whole milliseconds, not ${at}.`);
  if (!Number.isSafeInteger(seed)) errors.push(`seed must be an integer, not ${seed}.`);
  if (errors.length > 0) throw new TypeError(errors.join(' '));

  validateStoredKeys(stored);
  const { hardState = { term: 0, votedFor: 0 }, entries = [], snapshot = null } = stored;
  const recovered = {
    hardState,
    entries,
    snapshot,
    configuration: firstConfiguration(voters.map((voter) => newMember(voter, 'voter'))),
    applied: snapshot?.lastIncludedIndex ?? 0,
    repairUntil: stored.repairUntil ?? 0,
  };
  validateRecovered(recovered);
  validateStoredLog(recovered);
  return { id, config, recovered, at, seed: [seed, id, hardState.term, 0] };
}

function randomSeed(): number {
  // biome-ignore lint/nursery/noJsRestrictedProperties: the driver chose not to give a seed.
  return Math.floor(Math.random() * 0x1_0000_0000);
}

function isId(id: MemberId): boolean {
  return Number.isSafeInteger(id) && id > 0;
}

/** A misspelt key would silently leave a default in force, or start a member without its log. */
function validateKeys(options: CreateOptions): string[] {
  const unknown = (prefix: string, given: object, known: readonly string[]): string[] =>
    Object.keys(given)
      .filter((key) => !known.includes(key))
      .map((key) => `${prefix}${key} is not an option; use ${known.join(', ')}.`);
  return [
    ...unknown('', options, KEYS),
    ...unknown('config.', options.config ?? {}, Object.keys(defaultConfig)),
  ];
}
