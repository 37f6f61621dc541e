/**
 * The built-in key-value state machine, with builders for its commands and queries.
 */

export { keysGuard } from './commands/guards.ts';
export { splitPage } from './commands/reads.ts';
export { revisedKeys, smallWriteBytes } from './commands/small-write.ts';
export { fitsEach } from './commands/validate.ts';
export * from './contract/builders.ts';
export * from './contract/command.ts';
export type * from './contract/result.ts';
export {
  atomic,
  isAtomic,
  isStepFailure,
  keepLock,
  type LockClaim,
  releaseLock,
  takeLock,
  tokenOf,
  whileHeld,
} from './lock.ts';
export { KvMachine, type KvOptions } from './machine.ts';
export { isFirstChunk, keysInChunk } from './storage/snapshot.ts';
export { contentOf } from './values/value.ts';
