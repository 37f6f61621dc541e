/** Looks up the names of machines, under the faults of DNS. */
import { isIP } from 'node:net';
import type { DnsFault } from '../../../../sim/src/index.ts';
import type { Timers } from './timers.ts';

export interface Resolved {
  readonly id: number;
  readonly name: string;
  readonly address: string;
  /** The faults that lookups of its name suffer now. */
  readonly dnsFaults: ReadonlySet<DnsFault>;
  /** Whether TLS to this port ends before its server, as it does at a provider's proxy. */
  offloadsTls(port: number): boolean;
}

export type LookupFailure = NonNullable<DnsFault['code']>;

export interface ResolverHost {
  readonly timers: Timers;
  /** Finds a machine by name or address, whatever the faults. Returns null if it is unknown. */
  resolve(name: string): Resolved | null;
}

/** Calls `done` at once, unless DNS is slow. Addresses and `localhost` need no DNS. */
export function lookUp(
  host: ResolverHost,
  name: string,
  done: (found: Pick<Resolved, 'id' | 'address'> | LookupFailure) => void,
): void {
  const found = host.resolve(name);
  if (isIP(name) !== 0) {
    done({ id: found?.id ?? 0, address: found?.address ?? name });
    return;
  }

  const faults = found === null || name === 'localhost' ? [] : [...found.dnsFaults];
  const answer = faults.find(({ code }) => code !== undefined)?.code ?? found ?? 'ENOTFOUND';
  const delay = Math.max(0, ...faults.map((fault) => fault.delay ?? 0));
  if (delay === 0) done(answer);
  else host.timers.set(() => done(answer), delay / 1000);
}
