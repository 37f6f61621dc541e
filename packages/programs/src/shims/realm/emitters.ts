/** Says where an `'error'` event came from, if it had no listener or its listener threw. */
import { EventEmitter } from 'node:events';
import { callerLocation, type Trace, traceHere, usersFramesIn } from '../../loader/stack-traces.ts';
import { notingThrow } from '../../loader/throw-site.ts';
import { runningThread } from '../thread-host.ts';
import { wrapMethod } from './methods.ts';

const created = new WeakMap<object, Trace>();
/** The errors whose listeners have returned, so that their event did not end the program. */
const handled = new WeakSet<object>();
/** The emitter of each error and, if the event had no listener, the stack of the `emit` call. */
const emissions = new WeakMap<
  object,
  { readonly emitter: object; readonly emitted: Trace | null }
>();

/** Each request makes several streams, and a trace for each would slow a run by a quarter. */
const MAX_TRACES_PER_CLASS = 100;
/** By thread and class. */
const traced = new WeakMap<object, Map<unknown, number>>();

function isWorthTracing(emitter: object): boolean {
  const thread = runningThread();
  if (thread === null) return false;
  // Sockets, drivers' clients, and requests of `node:http`.
  if ('connect' in emitter || 'onSocket' in emitter) return true;
  const counts = traced.get(thread) ?? new Map<unknown, number>();
  const count = (counts.get(emitter.constructor) ?? 0) + 1;
  traced.set(thread, counts.set(emitter.constructor, count));
  return count <= MAX_TRACES_PER_CLASS;
}

export function installEmitterTraces(): void {
  wrapMethod(
    EventEmitter,
    'init',
    (init) =>
      function (...args) {
        if (isWorthTracing(this as object)) created.set(this as object, traceHere());
        return Reflect.apply(init, this, args);
      },
  );
  wrapMethod(
    EventEmitter.prototype,
    'emit',
    (emit) =>
      function (...args) {
        if (args[0] !== 'error') return Reflect.apply(emit, this, args);
        const emitter = this as { _events?: { error?: unknown } };
        const hasListener = emitter._events?.error !== undefined;
        const error = Object(args[1]) as object;
        if (hasListener && !emissions.has(error)) emissions.set(error, { emitter, emitted: null });
        // Use `notingThrow` only if no program code is on the stack, since its extra frames could
        // push the program's frames out of a stack trace.
        if (hasListener) {
          const isOutermost = runningThread() !== null && callerLocation() === '';
          handled.delete(error);
          const result: unknown = isOutermost
            ? notingThrow(() => Reflect.apply(emit, this, args))
            : Reflect.apply(emit, this, args);
          handled.add(error);
          return result;
        }
        try {
          return Reflect.apply(emit, this, args);
        } catch (thrown) {
          emissions.set(Object(thrown) as object, { emitter, emitted: traceHere() });
          throw thrown;
        }
      },
  );
}

/** Returns lines to add to the stack of an error, or '' if it is not from such an event. */
export function emissionOf(thrown: unknown): string {
  const found = emissions.get(Object(thrown) as object);
  if (found === undefined) return '';
  const { emitter, emitted } = found;
  const section = (heading: string, trace: Trace | undefined): string => {
    const frames = trace === undefined ? [] : usersFramesIn(trace);
    return frames.length === 0 ? '' : [`\n${heading}`, ...frames].join('\n    at ');
  };
  const name = emitter.constructor?.name || 'EventEmitter';
  const creation = section(`The ${name} was created`, created.get(emitter));
  if (emitted === null && handled.has(thrown as object))
    return section(`The error comes from the ${name} that was created`, created.get(emitter));
  if (emitted === null) return creation && `\nEmitted as an 'error' event on ${name}.${creation}`;
  return [
    `\nEmitted as an 'error' event on ${name}, which has no listener for it. Add one with .on('error', ...).`,
    section('It was emitted', emitted),
    creation,
  ].join('');
}
