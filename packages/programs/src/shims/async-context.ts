/**
 * `node:async_hooks` and `node:diagnostics_channel`: Node's own, confined to one thread of one
 * machine, and switched off when it ends.
 */
import hooks from 'node:async_hooks';
import channels, { type Channel, type ChannelListener } from 'node:diagnostics_channel';
import { running } from '../kernel/context.ts';
import { invalidType } from '../kernel/errors.ts';
import type { ThreadHost } from './thread-host.ts';

export function asyncHooksOf(host: ThreadHost): object {
  // Node's ids count everything that the simulator has ever done.
  const ids = new Map<number, number>();
  const idOf = (real: number): number => {
    if (!ids.has(real)) ids.set(real, ids.size);
    return ids.get(real)!;
  };

  // The top level of a program has the id 1, and no resource has 0.
  ids.set(hooks.executionAsyncId(), 1).set(0, 0);

  const storages = new Set<{ disable(): void }>();
  host.onEnd(() => {
    for (const storage of storages) storage.disable();
  });

  class AsyncLocalStorage<T> extends hooks.AsyncLocalStorage<T> {
    constructor(...args: []) {
      super(...args);
      storages.add(this);
    }
  }

  class AsyncResource extends hooks.AsyncResource {
    override asyncId(): number {
      return idOf(super.asyncId());
    }
    override triggerAsyncId(): number {
      return idOf(super.triggerAsyncId());
    }
  }

  const createHook = (callbacks: hooks.HookCallbacks): hooks.AsyncHook => {
    // Node checks the callbacks.
    hooks.createHook(callbacks);
    const seen = new Set<number>();
    // Node would end the real process if a hook threw.
    const call = (
      name: Exclude<keyof hooks.HookCallbacks, 'trackPromises'>,
      ...args: unknown[]
    ): void => {
      try {
        if (callbacks[name] !== undefined) Reflect.apply(callbacks[name], hook, args);
      } catch (thrown) {
        host.crash(thrown);
      }
    };
    const own: hooks.HookCallbacks = {
      init: (id, type, trigger, resource) => {
        const isOfDriver = type === 'Immediate' && !(resource instanceof hooks.AsyncResource);
        if (running.scope !== host || isOfDriver) return;
        seen.add(id);
        call('init', idOf(id), type, idOf(trigger), resource);
      },
    };
    // `destroy` is never called, as it depends on garbage collection.
    for (const name of ['before', 'after', 'promiseResolve'] as const) {
      own[name] = (id) => {
        if (seen.has(id) && running.scope === host) call(name, idOf(id));
      };
    }
    const hook = hooks.createHook(own);
    storages.add(hook);
    return hook;
  };

  return {
    AsyncLocalStorage,
    AsyncResource,
    createHook,
    executionAsyncId: () => idOf(hooks.executionAsyncId()),
    triggerAsyncId: () => idOf(hooks.triggerAsyncId()),
  };
}

/** Node's own HTTP code publishes on these. */
const OF_NODE = /^http2?\./;
const RealChannel = channels.Channel as unknown as new (name: symbol) => Channel;
const BOUNDED = ['start', 'end'];
const TRACED = [...BOUNDED, 'asyncStart', 'asyncEnd', 'error'];
const { BoundedChannel: RealBoundedChannel } = channels as unknown as {
  BoundedChannel: new (parts: unknown) => object;
};

export function diagnosticsChannelOf(host: ThreadHost): object {
  const known = new Map<string | symbol, Channel>();

  const channel = (name: string | symbol): Channel => {
    if (typeof name !== 'string' && typeof name !== 'symbol') {
      throw invalidType('channel', 'of type string or symbol', name);
    }
    const found = known.get(name);
    if (found !== undefined) return found;

    // Node registers a channel under the name that it is created with.
    const own = Object.assign(new RealChannel(Symbol('machine')), { name });
    known.set(name, own);
    if (typeof name === 'string' && OF_NODE.test(name)) {
      const forward: ChannelListener = (message) => {
        if (running.scope === host) own.publish(message);
      };
      channels.subscribe(name, forward);
      host.onEnd(() => channels.unsubscribe(name, forward));
    }
    return own;
  };

  /** Given a name, Node would take the channels from those of the whole process. */
  const partsOf = (name: unknown, events: readonly string[]): unknown =>
    typeof name === 'string'
      ? Object.fromEntries(events.map((event) => [event, channel(`tracing:${name}:${event}`)]))
      : name;

  class BoundedChannel extends RealBoundedChannel {
    constructor(name: unknown) {
      super(partsOf(name, BOUNDED));
    }
  }

  return {
    channel,
    BoundedChannel,
    boundedChannel: (name: unknown) => new BoundedChannel(name),
    tracingChannel: (name: unknown) => channels.tracingChannel(partsOf(name, TRACED) as never),
    hasSubscribers: (name: string) => known.get(name)?.hasSubscribers ?? false,
    subscribe: (name: string, listener: ChannelListener) => channel(name).subscribe(listener),
    unsubscribe: (name: string, listener: ChannelListener) => channel(name).unsubscribe(listener),
  };
}
