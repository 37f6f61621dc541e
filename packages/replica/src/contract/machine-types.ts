/** The types with which callers see the `apply` and `query` of a state machine. */

type Method = (...parameters: never) => unknown;

/** What a caller gives to the method. */
export type Sent<M extends Method> = M extends (value: infer Value, ...rest: never) => unknown
  ? unknown extends Value
    ? unknown
    : Value
  : unknown;

/** What a caller gets from the method. One that takes any value counts as untyped. */
export type Received<M extends Method> =
  unknown extends Sent<M> ? unknown : NullIfAbsent<ReturnType<M>>;

// biome-ignore lint/suspicious/noConfusingVoidType: a method without a result returns void.
type NullIfAbsent<Value> = Value extends undefined | void ? null : Value;
