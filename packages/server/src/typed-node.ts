/** The types that `createNode` infers from a state machine. */
import type { CallOptions } from '../../client/src/index.ts';
import type { ReadMode, Received, Sent, StateMachine } from '../../replica/src/index.ts';
import type { NodeHandle } from './node-handle.ts';

/** A member with the types of its state machine's `apply` and `query`. */
export interface TypedNodeHandle<Machine extends StateMachine> extends NodeHandle {
  readonly stateMachine: Machine;
  propose<const Value>(
    command: Value & Untyped<Value, Sent<Machine['apply']>>,
    options?: CallOptions,
  ): Promise<unknown>;
  propose(
    command: Sent<Machine['apply']>,
    options?: CallOptions,
  ): Promise<Received<Machine['apply']>>;
  query<const Value>(
    query: Value & Untyped<Value, Sent<Machine['query']>>,
    mode?: ReadMode,
    options?: CallOptions,
  ): Promise<unknown>;
  query(
    query: Sent<Machine['query']>,
    mode?: ReadMode,
    options?: CallOptions,
  ): Promise<Received<Machine['query']>>;
}

/**
 * Admits a value whose type is too wide to be right or wrong: the `unknown` body of a request, or a
 * variable in which `{ op: 'take' }` has become `{ op: string }`.
 */
type Untyped<Value, Expected> = unknown extends Value
  ? unknown
  : [Value] extends [Expected]
    ? never
    : true extends HasLiteral<Value>
      ? never
      : [Expected] extends [Value]
        ? unknown
        : [Value] extends [Outline<Expected>]
          ? unknown
          : never;

type IsLiteral<Value> = Value extends string ? (string extends Value ? false : true) : false;

type HasLiteral<Value> = Value extends readonly unknown[]
  ? IsLiteral<Value[0]>
  : Value extends object
    ? { [Key in keyof Value]: IsLiteral<Value[Key]> }[keyof Value]
    : IsLiteral<Value>;

type Outline<Value> = Value extends readonly unknown[]
  ? readonly unknown[]
  : Value extends object
    ? { readonly [Key in keyof Value]: unknown }
    : never;
