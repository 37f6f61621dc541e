/**
 * All rules, in the order in which they check an event. If several rules object to the same event,
 * the first one is reported. S1 and S6 leave cases to S15 that it explains better.
 */
import type { Ledger } from './ledger.ts';
import type { Hooks, Rule, RuleDefinition } from './rule.ts';
import { ElectionSafety } from './s01-election-safety.ts';
import { LeaderAppendOnly } from './s02-leader-append-only.ts';
import { LogMatching } from './s03-log-matching.ts';
import { LeaderCompleteness } from './s04-leader-completeness.ts';
import { StateMachineSafety } from './s05-state-machine-safety.ts';
import { CommitIsDurable } from './s06-commit-is-durable.ts';
import { CommitOwnTerm } from './s07-commit-own-term.ts';
import { IndexesInOrder } from './s08-indexes-in-order.ts';
import { CommittedStays } from './s09-committed-stays.ts';
import { OneDurableVote } from './s10-one-durable-vote.ts';
import { AcknowledgedIsDurable } from './s11-acknowledged-is-durable.ts';
import { UpToDateLog } from './s12-up-to-date-log.ts';
import { NoDisruption } from './s13-disruption.ts';
import { ConfigurationSafety } from './s14-configuration-safety.ts';
import { OnlyVotersCount } from './s15-only-voters-count.ts';
import { LinearizableReads } from './s16-linearizable-reads.ts';
import { FollowerReads } from './s17-follower-reads.ts';
import { ExactlyOnce } from './s18-exactly-once.ts';
import { SnapshotEqualsReplay } from './s19-snapshot-equals-replay.ts';
import { EqualStates } from './s20-equal-states.ts';
import { AcknowledgedStays } from './s21-acknowledged-stays.ts';
import { Bounds } from './s22-bounds.ts';
import { AnswersAreTrue } from './s23-answers-are-true.ts';
import { ExpiredSessions } from './s24-expired-sessions.ts';
import { NoIdleWork } from './s25-no-idle-work.ts';
import { FairElections } from './s26-fair-elections.ts';
import { ReasonsHold } from './s27-reasons-hold.ts';
import { StoreMatchesModel } from './s28-store-matches-model.ts';
import { NoEarlyExpiry } from './s29-no-early-expiry.ts';

interface RuleClass {
  readonly definition: RuleDefinition;
  new (ledger: Ledger): Rule & Hooks;
}

/** S1..S29. */
export const RULES: readonly RuleClass[] = [
  ElectionSafety,
  LeaderAppendOnly,
  LogMatching,
  LeaderCompleteness,
  StateMachineSafety,
  CommitIsDurable,
  CommitOwnTerm,
  IndexesInOrder,
  CommittedStays,
  OneDurableVote,
  AcknowledgedIsDurable,
  UpToDateLog,
  NoDisruption,
  ConfigurationSafety,
  OnlyVotersCount,
  LinearizableReads,
  FollowerReads,
  ExactlyOnce,
  SnapshotEqualsReplay,
  EqualStates,
  AcknowledgedStays,
  Bounds,
  AnswersAreTrue,
  ExpiredSessions,
  NoIdleWork,
  FairElections,
  ReasonsHold,
  StoreMatchesModel,
  NoEarlyExpiry,
];
