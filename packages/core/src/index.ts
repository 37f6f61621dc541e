export type { Configuration, Member, MemberChange, MemberId } from './configuration.ts';
export {
  changedMember,
  EMPTY_CONFIGURATION,
  firstConfiguration,
  incomingVoters,
  isVoterIn,
  memberOf,
  newMember,
} from './configuration.ts';
export type { CreateOptions, Stored } from './create.ts';
/** @public Knip cannot see that programs/src/run/observed-core.ts uses it. */
export { completeOptions } from './create.ts';
export type { Digest } from './digest.ts';
export { InvariantError } from './invariants.ts';
export type { LogView } from './log.ts';
export { entrySize } from './log.ts';
export type * from './message.ts';
export {
  defaultConfig,
  type Limits,
  MIN_BANDWIDTH,
  type RaftConfig,
  type RaftOptions,
  type Recovered,
  validateConfig,
} from './options.ts';
export { quorumSize } from './quorum.ts';
export { Raft } from './raft.ts';
export { refusalMessage } from './refusal.ts';
export type { FollowerStatus, Status } from './status.ts';
export { validateRecovered } from './validate-stored.ts';
