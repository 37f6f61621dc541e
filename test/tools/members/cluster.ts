/** The addresses, options and waits of a cluster, wherever its members run. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { MemberStatus } from 'seedraft/wire';
import type { FirstMember } from '../../../packages/node/src/index.ts';
import { freePort } from '../../node/free-ports.ts';
import { type Found, until } from '../until.ts';

export const HOST = '127.0.0.1';
export const CLUSTER_ID = 'test';

export const freeAddress = async (): Promise<string> => `${HOST}:${await freePort()}`;

/** Chooses free addresses for the members 1 to `count`. */
export async function planMembers(count: number): Promise<FirstMember[]> {
  const members = [];
  for (let id = 1; id <= count; id += 1) {
    const [peerAddress, clientAddress] = [await freeAddress(), await freeAddress()];
    members.push({ id, name: `n${id}`, peerAddress, clientAddress });
  }
  return members;
}

interface Running {
  status(): MemberStatus | Promise<MemberStatus>;
  stop(): Promise<unknown>;
}

export abstract class Cluster<Member extends Running> {
  readonly first: FirstMember[];
  readonly directory = mkdtempSync(path.join(tmpdir(), 'seedraft-members-'));

  protected constructor(first: FirstMember[]) {
    this.first = first;
  }

  abstract running(): Member[];

  get endpoints(): string[] {
    return this.first.map(({ clientAddress }) => clientAddress);
  }

  /** A member that is not among the first ones listens on any ports. */
  protected bootstrapOptions(id: number) {
    const member = this.first.find((one) => one.id === id);
    const listen = (address = ':0') => ({ host: HOST, port: Number(address.split(':')[1]) });
    return {
      peerListen: listen(member?.peerAddress),
      clientListen: listen(member?.clientAddress),
      start: { how: 'bootstrap', clusterId: CLUSTER_ID, id, members: this.first } as const,
    };
  }

  until<T>(what: string, look: () => Found<T> | Promise<Found<T>>): Promise<T> {
    return until(what, look);
  }

  /**
   * Returns a leader that has committed its log as first seen, and therefore an entry of its own
   * term. Other writes may continue.
   */
  leader(): Promise<Member> {
    const held = new Map<string, number>();
    return this.until('a leader', async () => {
      for (const member of this.running()) {
        const { id, role, term, commitIndex, lastIndex } = await member.status();
        if (role !== 'leader') continue;
        const leadership = `${id} ${term}`;
        if (!held.has(leadership)) held.set(leadership, lastIndex);
        if (commitIndex >= held.get(leadership)!) return member;
      }
      return null;
    });
  }

  /** Waits until all have applied the same whole log. Returns its last index and the digest. */
  converged(): Promise<string> {
    return this.until('one state', async () => {
      const seen = await Promise.all(this.running().map(async (member) => member.status()));
      const states = seen.map((one) => `${one.appliedIndex} ${one.stateDigest}`);
      const isApplied = seen.every((one) => one.appliedIndex === one.lastIndex);
      return isApplied && new Set(states).size === 1 && states[0];
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.running().map((member) => member.stop()));
    rmSync(this.directory, { recursive: true, force: true });
  }
}
