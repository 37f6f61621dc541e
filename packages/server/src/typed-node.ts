/** The types that `createNode` infers from a state machine. */
import type { CallOptions } from '#client';
import type { ReadMode, Received, Sent, StateMachine } from '#replica';
import type { NodeHandle } from './node-handle.ts';

/** A member with the types of its state machine's `apply` and `query`. */
export interface TypedNodeHandle<Machine extends StateMachine> extends NodeHandle {
  readonly stateMachine: Machine;
  propose(
    command: Sent<Machine['apply']>,
    options?: CallOptions,
  ): Promise<Received<Machine['apply']>>;
  query(query: Sent<Machine['query']>, mode?: ReadMode): Promise<Received<Machine['query']>>;
}
