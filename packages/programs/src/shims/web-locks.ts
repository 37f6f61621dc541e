/** Web Locks (`navigator.locks`), which all threads of one program share. */
import { Context } from '../kernel/context.ts';
import { assertSignal, assertType, invalidValue } from '../kernel/errors.ts';
import type { ProcessState, ThreadHost } from './thread-host.ts';

interface Lock {
  readonly name: string;
  readonly mode: string;
}

interface Options {
  readonly mode?: string;
  readonly ifAvailable?: boolean;
  readonly steal?: boolean;
  readonly signal?: AbortSignal;
}

interface Claim extends Lock {
  readonly host: ThreadHost;
  isHeld: boolean;
  /** Both act on the claim's own thread. */
  readonly onGranted: () => void;
  readonly onStolen: () => void;
}

/** The held and the waiting claims of one program, in the order in which they are served. */
class Claims {
  all: Claim[] = [];

  /** Whether no earlier claim conflicts with this one, which need not be in the list. */
  isFree(claim: Claim): boolean {
    for (const other of this.all) {
      if (other === claim) break;
      const areShared = other.mode === 'shared' && claim.mode === 'shared';
      if (other.name === claim.name && !areShared) return false;
    }
    return true;
  }

  add(claim: Claim, steals: boolean): void {
    const stolen = this.all.filter(({ name, isHeld }) => steals && isHeld && name === claim.name);
    for (const one of stolen) one.onStolen();
    if (steals) this.all.unshift(claim);
    else this.all.push(claim);
    this.drop((one) => stolen.includes(one));
  }

  /** Removes claims, and grants the locks that have become free. */
  drop(isDropped: (claim: Claim) => boolean): void {
    this.all = this.all.filter((claim) => !isDropped(claim));
    for (const claim of this.all) {
      if (claim.isHeld || !this.isFree(claim)) continue;
      claim.isHeld = true;
      claim.onGranted();
    }
  }
}

const programs = new WeakMap<ProcessState, Claims>();

function assertRequest(name: string, options: Options): void {
  const { mode = 'exclusive', ifAvailable, steal, signal } = options;
  if (mode !== 'exclusive' && mode !== 'shared') throw invalidValue('options.mode', mode);
  assertSignal('options.signal', signal);
  signal?.throwIfAborted();
  if (name.startsWith('-'))
    throw new DOMException('Lock name may not start with hyphen', 'NotSupportedError');
  if ((steal && (ifAvailable || mode === 'shared')) || (signal && (steal || ifAvailable)))
    throw new DOMException('These options exclude each other', 'NotSupportedError');
}

export function lockManagerOf(host: ThreadHost): object {
  const claims = programs.get(host.state) ?? new Claims();
  programs.set(host.state, claims);
  host.onEnd(() => claims.drop((claim) => claim.host === host));

  const request = async (given: unknown, ...args: unknown[]): Promise<unknown> => {
    const name = String(given);
    const [options = {}, callback] = (args[1] === undefined ? [{}, args[0]] : args) as [
      Options | undefined,
      (lock: Lock | null) => unknown,
    ];
    assertType('callback', callback, 'function');
    assertRequest(name, options);
    const { mode = 'exclusive', ifAvailable, steal = false, signal } = options;

    const context = new Context('LOCKS', host);
    const later = (action: () => void): void =>
      void host.timers.setImmediate(() => context.run(action));
    const { promise, resolve, reject } = Promise.withResolvers();
    const release = (): void => claims.drop((one) => one === claim);
    const abort = (): void => {
      release();
      reject(signal?.reason);
    };
    const hold = (): void => {
      if (signal?.aborted) return;
      signal?.removeEventListener('abort', abort);
      Promise.try(callback, { name, mode }).finally(release).then(resolve, reject);
    };
    const claim: Claim = {
      name,
      mode,
      host,
      isHeld: false,
      onGranted: () => later(hold),
      onStolen: () =>
        later(() => reject(new DOMException('The operation was aborted', 'AbortError'))),
    };

    if (ifAvailable && !claims.isFree(claim)) return await callback(null);
    signal?.addEventListener('abort', abort);
    claims.add(claim, steal);
    return await promise;
  };

  const list = (areHeld: boolean): object[] =>
    claims.all
      .filter((claim) => claim.host === host && claim.isHeld === areHeld)
      .map(({ name, mode }) => ({ name, mode, clientId: `node-1-${host.threadId}` }));
  return { request, query: async () => ({ held: list(true), pending: list(false) }) };
}
