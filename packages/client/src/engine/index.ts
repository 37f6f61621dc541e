/**
 * The client's rules as a pure state machine. A driver adds connections and a clock:
 *
 * 1. Create an `Engine` with a `Port`. The engine calls it to dial, to send a frame and to hang up;
 *    it names connections 1, 2, 3 and so on.
 * 2. For each request create a `Call` with its deadline and the function that takes its outcome,
 *    and give it to `ask`.
 * 3. Report what happens on connections: `opened`, `received`, `closed`; `heard` for the bytes that
 *    came. Never while the port is called.
 * 4. After one or more of these, and when the time of `deadline` has come, call `tick` and `flush`.
 *
 * `at` is the driver's own clock, in whole milliseconds. `random`, names and cluster id come from
 * the options, so the same inputs give the same outputs. Frames are objects; `encodeWithin` makes
 * bytes of them where a connection needs bytes.
 */

export { assertAddress, parseAddress } from './address.ts';
export type { Batching } from './batching.ts';
export type { FailureCode } from './call.ts';
export { type Answered, type Ask, Call, type Failure, isFinal, type Outcome } from './call.ts';
export { encodeWithin } from './encode.ts';
export { Engine, type EngineOptions } from './engine.ts';
export type { Backoff } from './links.ts';
export type { Port, Unsendable } from './port.ts';
export { type Rejection, rejectionOf, wrongPort } from './rejection.ts';
export { Session } from './session.ts';
export { verdictOn } from './verdict.ts';
