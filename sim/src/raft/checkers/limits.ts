/**
 * Checks a member's limits for clients: they hold (S22), and a request is refused for a limit only
 * if that is reached (S27).
 */

import {
  type Effects,
  type ForwardProposal,
  isVoterIn,
  type MemberId,
  type Message,
} from '../../../../packages/core/src/index.ts';
import {
  type AskedRequest,
  type ClientReply,
  commandsIn,
} from '../../../../packages/replica/src/index.ts';
import type { Submission } from '../../clients/connection.ts';
import { isRestoring } from '../../machine/checked-class.ts';
import type { Plan } from '../../plan/plan.ts';
import { mayReachLimits } from '../../plan/settings.ts';
import { msg, type Part } from '../../violations/text.ts';
import { Violation } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import { commandsOf, RequestMemory } from './request-memory.ts';

type Request = AskedRequest['request'] | Submission['request'];

/** What the manual allows at the limit of the state: reads, deletions and changes of expiry. */
const ALLOWED: ReadonlySet<unknown> = new Set([
  'delete',
  'deleteMany',
  'flush',
  'expire',
  'persist',
  'get',
  'getMany',
  'exists',
  'count',
  'describe',
  'scan',
  'keys',
  'ring',
  'hllCount',
  'bloomHas',
  'bloomInfo',
]);
/** Commands that can make the state larger. */
const GROWING: ReadonlySet<unknown> = new Set([
  'put',
  'cas',
  'increment',
  'append',
  'ringAdd',
  'hllAdd',
  'hllMerge',
  'bloomReserve',
  'bloomAdd',
  'bloomMerge',
]);

/** How the state stands to the limits at one moment. */
interface Standing {
  /** Names a limit that the state is certainly above, or is null. */
  readonly above: string | null;
  /** Whether the member may take the state for full. */
  readonly mayBeFull: boolean;
}

interface Arrival extends Standing {
  /** The number of open requests, including this one. */
  readonly open: number;
  readonly request: AskedRequest['request'];
  /** Whether it may wait for memory, and then be admitted or refused at another size of the state. */
  readonly mayWait: boolean;
}

/** Checks one member in one boot. */
export class Limits {
  readonly memory: RequestMemory;
  readonly #member: SimMember;
  readonly #members: readonly SimMember[];
  /** The state at the arrival of each open request. Null if the plan reaches no limit. */
  readonly #arrivals: Map<number, Arrival> | null;
  /** When each follower has last answered, on this member's clock, and in which of its boots. */
  readonly #answers = new Map<MemberId, { readonly at: number; readonly boots: number }>();

  constructor(member: SimMember, members: readonly SimMember[], plan: Plan) {
    this.memory = new RequestMemory(member);
    this.#member = member;
    this.#members = members;
    this.#arrivals = mayReachLimits(plan) ? new Map() : null;
  }

  asked(requestId: number, asked: Request, open: number): void {
    if (this.#arrivals === null) return;
    const request = asked as AskedRequest['request'];
    const others = Array.from(this.#arrivals.values(), (one) => one.request);
    const mayWait = this.memory.mayLack([...others, request]);
    this.#arrivals.set(requestId, { open, request, mayWait, ...this.#standing() });
  }

  /** Checks a reply. `open` is the number of unanswered requests, including this one. */
  answered(requestId: number, reply: ClientReply, open: number): void {
    const arrival = this.#arrivals?.get(requestId);
    if (arrival === undefined) return;
    this.#arrivals!.delete(requestId);
    const { maxOpenRequests } = this.#member.limits;
    const code = reply.type === 'Refused' ? reply.code : null;

    if (code === 'OVERLOADED' && Math.max(open, arrival.open) <= maxOpenRequests) {
      throw this.#violation(
        'S27',
        msg`refuses a request with OVERLOADED while only ${open} requests are open, although it allows ${maxOpenRequests}`,
      );
    }
    if (arrival.mayWait) return;
    if (code === 'STATE_LIMIT') this.#checkRefusal(commandsOf(arrival.request), arrival);
    else if (reply.type === 'Ok') this.#checkAccepted(commandsOf(arrival.request), arrival);
  }

  onStep(message: Message, { persist }: Effects): void {
    const rpc = message.type === 'Receive' ? message.rpc : null;
    if (rpc?.type === 'ForwardProposal') this.memory.onPassedOn(rpc);
    if (this.#arrivals === null) return;
    const isProposal = message.type === 'Propose' || rpc?.type === 'ForwardProposal';
    const appended = isProposal ? (persist?.entries ?? []) : [];
    if (appended.some((entry) => commandsIn(entry).length > 0)) this.memory.check();
    if (rpc?.type === 'ForwardProposal') this.#checkForwarded(rpc, appended.length > 0);
    else if (rpc?.type === 'AppendEntriesReply')
      this.#answers.set(rpc.from, {
        at: message.at,
        boots: this.#members[rpc.from - 1]?.boots ?? 0,
      });
  }

  /** Between members, LOG_LIMIT stands for STATE_LIMIT, also for a write that needs too much. */
  #checkForwarded({ data, refusal }: ForwardProposal, isAppended: boolean): void {
    const commands = commandsIn({ kind: 'command', data });
    if (isAppended) this.#checkAccepted(commands, this.#standing());
    else if (
      refusal === 'LOG_LIMIT' &&
      !this.memory.mayLack([{ type: 'Batch', commands } as never])
    )
      this.#checkRefusal(commands, this.#standing());
  }

  #standing(): Standing {
    const { machine, limits, replica } = this.#member;
    const { raft, peers, stateBytes } = replica!;
    const bytes = isRestoring(machine!) ? 0 : (machine!.size?.() ?? 0);
    const heapBytes = machine!.heapBytes?.() ?? 0;
    const isLeader = raft.role === 'leader';

    let above: string | null = null;
    for (const one of isLeader ? [this.#member, ...this.#respondingVoters()] : [this.#member]) {
      const { maxStateBytes } = one.limits;
      if (bytes > maxStateBytes)
        above = `its state has ${bytes} bytes, above the limit of ${maxStateBytes} of ${one.name}`;
    }
    if (heapBytes > limits.maxHeapBytes)
      above = `its state has ${heapBytes} bytes on the heap, above the limit of ${limits.maxHeapBytes}`;
    if (isLeader && limits.isDiskNearlyFull()) above = 'its disk is nearly full';

    // What a peer has announced may be outdated, and its state may be larger than this one.
    const announced = raft.configuration.members.flatMap(({ id }) => peers.get(id)?.limit ?? []);
    const mayBeFull =
      stateBytes > limits.maxStateBytes ||
      announced.some((one) => one.isFull || stateBytes > one.bytes || heapBytes > one.heapBytes);
    return { above, mayBeFull: mayBeFull || above !== null };
  }

  /** The manual: of the voters' limits the lowest applies, unless its member is silent. */
  #respondingVoters(): SimMember[] {
    const { replica, settings } = this.#member;
    const since = this.#member.clock() - settings.electionTimeoutMin;
    return this.#members.filter(({ id, boots, limits }) => {
      const answer = this.#answers.get(id);
      if (answer === undefined || answer.at < since || answer.boots !== boots) return false;
      // An announcement of its previous start may have been delayed.
      const isKnown = replica!.peers.get(id)?.limit?.bytes === limits.maxStateBytes;
      return isKnown && isVoterIn(replica!.raft.configuration, id);
    });
  }

  #checkRefusal(commands: readonly unknown[], { mayBeFull }: Standing): void {
    if (!mayBeFull)
      throw this.#violation(
        'S27',
        'refuses a request with STATE_LIMIT, although no limit is reached',
      );
    const { machine } = this.#member;
    const isAllowed = machine!.isKeyValueStore
      ? namesOf(commands).every((name) => ALLOWED.has(name))
      : commands.every((command) => machine!.neverGrows?.(command));
    if (!isAllowed) return;
    throw this.#violation(
      'S27',
      'refuses a request with STATE_LIMIT, although the request adds no data',
    );
  }

  #checkAccepted(commands: readonly unknown[], { above }: Standing): void {
    if (above === null) return;
    const { machine } = this.#member;
    const growing = machine!.isKeyValueStore
      ? namesOf(commands).find((name) => GROWING.has(name))
      : commands.some((command) => !machine!.neverGrows?.(command)) && 'command';
    if (growing)
      throw this.#violation('S22.state-size', msg`accepts a ${String(growing)} although ${above}`);
  }

  #violation(rule: string, what: Part): Violation {
    return new Violation(rule, msg`${this.#member} ${what}`);
  }
}

/** Anything malformed has the name null, which may be accepted or refused. */
function namesOf(commands: unknown): readonly unknown[] {
  if (!Array.isArray(commands)) return [null];
  return commands.flatMap((command: unknown) => {
    if (!Array.isArray(command)) return [null];
    return command[0] === 'transact' ? namesOf(command[2]) : [command[0] as unknown];
  });
}
