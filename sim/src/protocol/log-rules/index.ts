/**
 * `logRules`: the invariants of the usual proofs of a replicated log, for a user's protocol. They
 * say of any log what S1 to S15 say of our own, from a description of a member instead of its core.
 */
import { UserMistake } from '../../engine/stop-reason.ts';
import { shown } from '../../values/show.ts';
import type { Protocol, ProtocolMemberView, ProtocolMessage, ProtocolRule } from '../protocol.ts';
import type { LogMember } from './description.ts';
import { durability } from './durability.ts';
import { oneLeader, termsRise, upToDateVotes, votes } from './elections.ts';
import {
  agreement,
  committedStays,
  logMatching,
  oneEntry,
  ownTermStays,
  snapshots,
} from './entries.ts';
import { commitOwnTerm, leaderAppendOnly, leaderCompleteness } from './leaders.ts';
import type { LogRule } from './log-rule.ts';
import { oneChange, votersInUse } from './membership.ts';
import { type Describe, LogWatcher } from './watcher.ts';

/** These hold for Raft, Zab, Viewstamped Replication, Multi-Paxos and in-sync replicas. */
const GENERAL = {
  agreement,
  durability,
  'committed-stays': committedStays,
  'own-term-stays': ownTermStays,
  'one-entry': oneEntry,
  snapshots,
  'terms-rise': termsRise,
  'one-leader': oneLeader,
  votes,
  'voters-in-use': votersInUse,
  'one-change': oneChange,
} as const;

/** These need Raft's kind of election. */
const BY_NAME = {
  'leader-completeness': leaderCompleteness,
  'leader-append-only': leaderAppendOnly,
  'log-matching': logMatching,
  'commit-own-term': commitOwnTerm,
  'up-to-date-votes': upToDateVotes,
} as const;

export const LOG_RULES: Readonly<Record<string, LogRule>> = { ...GENERAL, ...BY_NAME };

export interface LogRulesOptions {
  /** Rules that need Raft's kind of election. `raft` asks for all whose fields are given. */
  readonly also?: readonly (keyof typeof BY_NAME)[] | 'raft';
  /** Rules that the protocol breaks by design. */
  readonly without?: readonly (keyof typeof GENERAL | keyof typeof BY_NAME)[];
}

/**
 * Creates the rules for a replicated log. `describe` is called after each step of a member. It
 * returns null for a member that has no log, or that is recovering what it has forgotten.
 */
export function logRules<S, M extends ProtocolMessage, E>(
  describe: (state: S, member: ProtocolMemberView<S>) => LogMember<E, M> | null,
  options: LogRulesOptions = {},
): ProtocolRule<S, M> {
  return {
    name: 'logRules',
    definition: 'The invariants of a replicated log hold.',
    builtIn: 'logRules',
    definitionOf: (name) =>
      Object.hasOwn(LOG_RULES, name) ? LOG_RULES[name]!.definition : undefined,
    watch() {
      assertUsable(describe, options);
      const { also = [], without = [] } = options;
      const isWanted = (name: string): boolean => !without.includes(name as never);
      const named = also === 'raft' ? Object.keys(BY_NAME) : also;
      const names = [...Object.keys(GENERAL), ...named].filter(isWanted);
      const rules = new Map(names.map((name) => [name, LOG_RULES[name]!]));
      const asked = also === 'raft' ? [] : also.filter(isWanted);
      return new LogWatcher(describe as Describe, rules, asked);
    },
  };
}

function assertUsable(describe: unknown, options: LogRulesOptions): void {
  if (typeof describe !== 'function') {
    throw new UserMistake(
      'logRules needs a function that describes a member: logRules(({ term, log, commit }) => ({ term, log, commit }))',
    );
  }
  const allowed: Record<string, object> = { also: BY_NAME, without: LOG_RULES };
  const isObject = typeof options === 'object' && options !== null && !Array.isArray(options);
  if (!isObject || Object.keys(options).some((key) => !Object.hasOwn(allowed, key))) {
    throw new UserMistake(
      `logRules got ${shown(options, 100)}, but takes the options also and without, as in { also: 'raft' }`,
    );
  }
  for (const [key, given = []] of Object.entries(options)) {
    const known = Object.keys(allowed[key]!);
    if (key === 'also' && given === 'raft') continue;
    if (Array.isArray(given) && given.every((name) => known.includes(name))) continue;
    throw new UserMistake(
      `the option ${key} of logRules must be ${key === 'also' ? "'raft', or " : ''}a list of ${known.join(', ')}, not ${shown(given, 100)}`,
    );
  }
}

/** The note for a passing campaign, if the protocol checks only the damage, and not its causes. */
export function logRulesHint({ rules = [], model }: Protocol): string[] {
  const checksOnlyDamage =
    rules.every(({ builtIn }) => builtIn === 'logsAgree') && (rules.length > 0 || !!model);
  return checksOnlyDamage
    ? [
        "if the protocol replicates a log, logRules finds bugs that this campaign can miss: import it from 'seedraft', and add rules: [logRules(({ term, log, commit }) => ({ term, log, commit }))]",
      ]
    : [];
}
