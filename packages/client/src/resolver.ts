/**
 * Resolves host names for every connection that a member, a client or a protocol dials, and for S3.
 *
 * A lookup cannot be cancelled, and libuv runs only two at a time in a process. If each dial began
 * its own, the abandoned lookups of one dead member would queue up before those of all other names,
 * of the user's program too, and before the process's exit. So a name has at most one lookup, all
 * slow names share one of the two slots, and a dial does not wait long: it takes the name's last
 * good addresses, or fails. Names are not cached otherwise, so a member that has moved is found by
 * the next dial. `dns.resolve` would not block, but ignores /etc/hosts and search domains.
 */
import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';

const SLOTS = 2;
/** A lookup that takes longer is slow, and dials go on with the last good addresses. */
const SLOW_MS = 500;
/** Without such addresses a dial fails after this time, before its own timeout blames the network. */
const GIVE_UP_MS = 1500;
/** After a slow lookup, its name leaves the slot to others for longer than a member waits to redial. */
const REST_MS = 2000;

/** The code of a dial whose name got no answer in time. */
export const DNS_TIMEOUT = 'DNS_TIMEOUT';

type Result = readonly LookupAddress[] | NodeJS.ErrnoException;

interface Dial {
  readonly isOpen: () => boolean;
  /** Only the first call has an effect. */
  readonly answer: (result: Result) => void;
}

interface Name {
  readonly host: string;
  readonly options: LookupOptions;
  state: 'idle' | 'queued' | 'running' | 'resting';
  /** The dials that want the queued or running lookup. */
  dials: Dial[];
  /** Null until a lookup has succeeded, and after DNS has said that the name does not exist. */
  lastGood: readonly LookupAddress[] | null;
  lastError: NodeJS.ErrnoException | null;
  isSlow: boolean;
}

/** Keyed by `process`, because each simulated machine has its own. */
const resolvers = new WeakMap<object, Resolver>();

/** Returns the option `lookup` of `net.connect`. `isOpen` tells whether its socket still exists. */
export function lookupWhile(isOpen: () => boolean): LookupFunction {
  const resolver = resolvers.get(process) ?? new Resolver();
  resolvers.set(process, resolver);
  return (host, options, done) =>
    resolver.resolve(host, options, isOpen, (result) => {
      if (!Array.isArray(result)) done(result as NodeJS.ErrnoException, '');
      else if (options.all) done(null, [...result]);
      else done(null, result[0].address, result[0].family);
    });
}

class Resolver {
  readonly #names = new Map<string, Name>();
  #queue: Name[] = [];
  readonly #running = new Set<Name>();

  resolve(host: string, options: LookupOptions, isOpen: () => boolean, done: Dial['answer']): void {
    const name = this.#nameOf(host, options);
    if (name.state === 'resting') {
      process.nextTick(done, name.lastGood ?? name.lastError);
      return;
    }

    let timer: NodeJS.Timeout | null = null;
    const answer = (result: Result): void => {
      if (timer === null) return;
      clearTimeout(timer);
      timer = null;
      done(result);
    };
    const patience = name.lastGood === null ? GIVE_UP_MS : SLOW_MS;
    timer = setTimeout(() => answer(name.lastGood ?? this.#noAnswer(name)), patience).unref();
    name.dials = [...name.dials.filter((dial) => dial.isOpen()), { isOpen, answer }];
    if (name.state !== 'idle') return;
    name.state = 'queued';
    this.#queue.push(name);
    this.#fillSlots(name);
  }

  #noAnswer({ host, state }: Name): NodeJS.ErrnoException {
    const others = [...this.#running].map((name) => name.host).join(' and ');
    const why = state === 'queued' ? `, because the lookups of ${others} hang` : '';
    const message = `DNS gave no answer for ${host} within ${GIVE_UP_MS} ms${why}`;
    return Object.assign(new Error(message), { code: DNS_TIMEOUT });
  }

  #nameOf(host: string, { family, hints }: LookupOptions): Name {
    const key = `${host} ${family} ${hints}`;
    const known = this.#names.get(key);
    if (known !== undefined) return known;
    const options = { family, hints };
    const name: Name = {
      host,
      options,
      state: 'idle',
      dials: [],
      lastGood: null,
      lastError: null,
      isSlow: false,
    };
    this.#names.set(key, name);
    return name;
  }

  /** Begins queued lookups, and drops those whose dials have all ended. The dial of `asked` is new. */
  #fillSlots(asked?: Name): void {
    this.#queue = this.#queue.filter((name) => {
      const isSlowRunning = [...this.#running].some(({ isSlow }) => isSlow);
      if (this.#running.size === SLOTS || (name.isSlow && isSlowRunning)) return true;
      if (name === asked || name.dials.some((dial) => dial.isOpen())) this.#lookUp(name);
      else name.state = 'idle';
      return false;
    });
  }

  #lookUp(name: Name): void {
    name.state = 'running';
    this.#running.add(name);
    const began = performance.now();
    dns.lookup(name.host, { ...name.options, all: true }, (error, addresses) => {
      this.#running.delete(name);
      name.isSlow = performance.now() - began > SLOW_MS;
      name.lastError = error;
      if (error === null) name.lastGood = addresses;
      else if (error.code === 'ENOTFOUND') name.lastGood = null;
      name.state = name.isSlow ? 'resting' : 'idle';
      if (name.isSlow) setTimeout(() => endRest(name), REST_MS).unref();
      for (const { answer } of name.dials.splice(0)) answer(name.lastGood ?? error!);
      this.#fillSlots();
    });
  }
}

function endRest(name: Name): void {
  name.state = 'idle';
}
