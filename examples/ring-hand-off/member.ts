/**
 * One member of a ring of vnodes: `node dist/member.mjs a 127.0.0.1:8081 127.0.0.1:8082`
 * (README.md). It watches the ring and the records of the vnodes, works on the vnodes that it owns,
 * and hands over those that the ring assigns to others. Every change of a vnode is a Cas of its
 * whole record, so it takes effect only if no other member has changed the record meanwhile.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type Answer, RingSocket } from './ring-socket.ts';

/** The record at the key `vnode/N`. `by` is its last writer; `version` counts its changes. */
interface Vnode {
  readonly owner: string;
  readonly by: string;
  readonly version: number;
}
type Nodes = readonly { readonly id: string; readonly vnodes: readonly number[] }[];

const [name = 'a', ...endpoints] = process.argv.slice(2);
let isLeaving = false;
let worked = 0;
process.once('SIGTERM', () => {
  isLeaving = true;
});

class Member {
  readonly #socket: RingSocket;
  readonly #vnodes = new Map<number, Vnode>();
  #nodes: Nodes | null = null;

  constructor(socket: RingSocket) {
    this.#socket = socket;
    socket.onPush = (channel, message) => {
      const [change] = Object.values(message) as [{ next?: Nodes; key?: string; new?: Vnode }];
      if (channel === 'mring' && change.next !== undefined) this.#nodes = change.next;
      const [, number] = /^vnode\/(\d+)$/.exec(change.key ?? '') ?? [];
      if (number !== undefined && !('CasConflict' in message)) this.#learn(+number, change.new);
    };
  }

  /** Runs until this member has left the ring and handed over all its vnodes. */
  async run(): Promise<void> {
    // Subscribe before reading, so that no change in between is missed.
    for (const channel of ['mring', 'kv']) {
      await this.#socket.ask({ Subscribe: { rid: 0, channel } });
    }

    await this.#ask('MRing', { SetSize: { size: 16 } });
    let isOut = isLeaving;
    const entry = { [isOut ? 'RemoveNode' : 'AddNode']: { node: name } };
    const { data } = await this.#ask('MRing', entry);
    this.#nodes ??= data as Nodes;
    for (const vnode of this.#nodes.flatMap(({ vnodes }) => vnodes)) {
      const found = await this.#ask('KV', { Get: { key: `vnode/${vnode}` } });
      if (found.code === 200) this.#learn(vnode, found.data as Vnode);
    }

    for (; ; await pause(20)) {
      if (isLeaving && !isOut) {
        isOut = true;
        await this.#ask('MRing', { RemoveNode: { node: name } });
      }
      for (const { id, vnodes } of this.#nodes) {
        for (const vnode of vnodes) await this.#reconcile(vnode, id);
      }
      const held = [...this.#vnodes.values()].filter(({ owner }) => owner === name);
      if (isOut && (held.length === 0 || this.#nodes.length === 0)) return;
    }
  }

  /** Takes, works on or hands over one vnode, which the ring assigns to `to`. */
  async #reconcile(vnode: number, to: string): Promise<void> {
    const { owner, version } = this.#vnodes.get(vnode) ?? { owner: null, version: 0 };
    const isMine = owner === name;
    // An owner that has left the ring may never hand over. If it is still alive, its next Cas
    // fails, and it learns that it has lost the vnode.
    const isFree = owner === null || this.#nodes?.every(({ id }) => id !== owner);
    if (!isMine && !(to === name && isFree)) return;
    const isDone = await this.#swap(vnode, { owner: to, by: name, version: version + 1 });
    if (isDone && isMine && to === name) worked += 1;
    if (isDone && !isMine) console.log(`${name} takes ${vnode}`);
    if (isDone && to !== name) console.log(`${name} gives ${vnode} to ${to}`);
  }

  async #swap(vnode: number, store: Vnode): Promise<boolean> {
    const check = this.#vnodes.get(vnode) ?? null;
    const { code, data } = await this.#ask('KV', { Cas: { key: `vnode/${vnode}`, check, store } });
    if (code === 201) this.#learn(vnode, store);
    else if (code === 409) this.#learn(vnode, data as Vnode);
    return code === 201;
  }

  /** Keeps the newest version of a record, since updates may arrive late or twice. */
  #learn(vnode: number, found: Vnode | undefined): void {
    const known = this.#vnodes.get(vnode)?.version ?? 0;
    if (found !== undefined && found.version > known) this.#vnodes.set(vnode, found);
  }

  /** Sends a command. Rejects if this endpoint cannot answer, so that the caller tries another. */
  async #ask(protocol: string, cmd: object): Promise<Answer> {
    const answer = await this.#socket.ask({ As: { protocol, cmd } });
    if (answer.code === 429 || answer.code >= 500) throw new Error(JSON.stringify(answer.data));
    return answer;
  }
}

for (let at = 0; ; at += 1) {
  const endpoint = endpoints[at % endpoints.length] ?? '127.0.0.1:8081';
  try {
    const socket = await RingSocket.open(endpoint);
    console.log(`${name} follows the ring at ${endpoint}`);
    await new Member(socket).run();
    console.log(`${name} worked ${worked} times and holds nothing`);
    socket.close();
    break;
  } catch (error) {
    console.log(`${name} lost ${endpoint}: ${(error as Error).message}`);
    await pause(100);
  }
}
