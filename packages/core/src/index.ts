export type { Configuration, Member, MemberChange, MemberId } from './configuration.ts';
export {
  EMPTY_CONFIGURATION,
  firstConfiguration,
  incomingVoters,
  isVoterIn,
  memberOf,
  newMember,
} from './configuration.ts';
export type { CreateOptions, Stored } from './create.ts';
export type { Digest } from './digest.ts';
export { InvariantError } from './invariants.ts';
export type { LogView } from './log.ts';
export type * from './message.ts';
export {
  defaultConfig,
  type Limits,
  type RaftConfig,
  type RaftOptions,
  type Recovered,
  validateConfig,
} from './options.ts';
export { quorumSize } from './quorum.ts';
export { Raft } from './raft.ts';
export {
  refusalMessage,
  /** @deprecated Use `refusalMessage`. */
  refusalMessage as refusalSentence,
} from './refusal.ts';
export type { FollowerStatus, Status } from './status.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { changedMember } from './configuration.ts';
/** @internal */
export { completeOptions } from './create.ts';
/** @internal */
export { digestOf } from './digest.ts';
/** @internal */
export { entrySize } from './log.ts';
/** @internal */
export { MIN_BANDWIDTH } from './options.ts';
/** @internal */
export { validateRecovered } from './validate-stored.ts';
