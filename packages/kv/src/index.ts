/**
 * The built-in key-value state machine, with builders for its commands and queries.
 *
 * @module seedraft/kv
 */

export * from './contract/builders.ts';
export * from './contract/command.ts';
export type * from './contract/result.ts';
export * from './lock.ts';
export { KvMachine, type KvOptions } from './machine.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { smallWriteBytes } from './commands/small-write.ts';
/** @internal */
export { isFirstChunk, keysInChunk } from './storage/snapshot.ts';
/** @internal */
export { contentOf } from './values/value.ts';
