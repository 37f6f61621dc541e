/**
 * A member holds a write back while the writes before it could together fill its memory. This
 * checks that a leader does so for all writes in its log, whoever has taken them (S22.reserved), and
 * tells other rules when a write may wait.
 */
import type { ForwardProposal } from '../../../../packages/core/src/index.ts';
import {
  type AskedRequest,
  commandsIn,
  DEFINITION_BYTES,
  SPARE_BYTES,
} from '../../../../packages/replica/src/index.ts';
import { msg } from '../../violations/text.ts';
import { violated } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';

type Request = AskedRequest['request'];

const idOf = ({ from, id }: ForwardProposal): string => `${from} ${id}`;

/** An entry is looked at again with each later one, until it is applied. */
const decoded = new WeakMap<Uint8Array, readonly unknown[]>();
const commandsOfData = (data: Uint8Array): readonly unknown[] =>
  decoded.getOrInsertComputed(data, () => commandsIn({ kind: 'command', data }));

/** Checks one member in one boot. */
export class RequestMemory {
  readonly #member: SimMember;
  /** The forwarded proposals that have arrived, and have not reached the core. */
  readonly #held = new Map<string, ForwardProposal>();

  constructor(member: SimMember) {
    this.#member = member;
  }

  onArrived(rpc: ForwardProposal): void {
    this.#held.set(idOf(rpc), rpc);
  }

  onPassedOn(rpc: ForwardProposal): void {
    this.#held.delete(idOf(rpc));
  }

  /** Whether these open requests, with those of other members, may need more than is free. */
  mayLack(requests: Iterable<Request>): boolean {
    const { machine, limits } = this.#member;
    const all = [
      ...Array.from(requests, commandsOf),
      ...Array.from(this.#held.values(), ({ data }) => commandsOfData(data)),
      ...this.#logged(),
    ];
    if (machine!.definedMachine === undefined || machine!.evaluation !== undefined)
      return this.#bytesOf(all) > SPARE_BYTES;
    return all.length * DEFINITION_BYTES > limits.maxHeapBytes - (machine!.heapBytes?.() ?? 0);
  }

  /** Called when a leader has appended commands. One request alone may need any amount. */
  check(): void {
    const logged = this.#logged().filter((commands) => commands.length > 0);
    const [bytes, most] = [this.#bytesOf(logged), this.#member.limits.maxStateBytes + SPARE_BYTES];
    if (logged.length < 2 || bytes <= most) return;
    throw violated(
      'S22.reserved',
      msg`${this.#member} has ${logged.length} writes under way that may need ${Math.ceil(bytes)} bytes, but its limit allows ${most}`,
    );
  }

  /** The commands of each entry that a leader has not applied. */
  #logged(): (readonly unknown[])[] {
    const { raft, appliedIndex } = this.#member.replica!;
    const first = Math.max(appliedIndex + 1, raft.log.firstIndex);
    const length = raft.role === 'leader' ? Math.max(0, raft.log.lastIndex + 1 - first) : 0;
    return Array.from({ length }, (_, at) => raft.log.entryAt(first + at)).map((entry) =>
      entry?.kind === 'command' ? commandsOfData(entry.data) : [],
    );
  }

  #bytesOf(all: readonly (readonly unknown[])[]): number {
    const { machine } = this.#member;
    return all.reduce((sum, commands) => sum + (machine!.mostBytesOf?.(commands) ?? 0), 0);
  }
}

export function commandsOf(request: Request): readonly unknown[] {
  if (request.type === 'Command') return [request.command];
  return request.type === 'Batch' && Array.isArray(request.commands) ? request.commands : [];
}
