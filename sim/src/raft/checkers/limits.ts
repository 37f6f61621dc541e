/**
 * Checks a member's limits for clients: they hold (S22), and a request is refused for a limit only
 * if that is reached (S27).
 */

import type { Entry, ForwardProposal } from '../../../../packages/core/src/index.ts';
import {
  type AskedRequest,
  BATCH,
  type ClientReply,
  COMMAND,
} from '../../../../packages/replica/src/index.ts';
import type { Submission } from '../../clients/connection.ts';
import { readEnvelope } from '../../plan/envelope.ts';
import type { Plan } from '../../plan/plan.ts';
import { memberLimits } from '../../plan/settings.ts';
import type { Part } from '../../violations/text.ts';
import { msg } from '../../violations/text.ts';
import { Violation } from '../../violations/violation.ts';
import type { SimMember } from '../member.ts';
import { mayLackMemory } from './request-memory.ts';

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

interface Arrival {
  /** The number of open requests, including this one. */
  readonly open: number;
  readonly request: AskedRequest['request'];
  readonly stateBytes: number;
  /** Whether it may wait for memory, and then be admitted or refused at another size of the state. */
  readonly mayWait: boolean;
  /** The names of its commands, also of those in transactions. */
  readonly names: readonly unknown[];
}

/** Checks one member in one boot. */
export class Limits {
  readonly #member: SimMember;
  readonly #limits: ReturnType<typeof memberLimits>;
  /** The state at the arrival of each open request. Null if the plan sets no limits. */
  readonly #arrivals: Map<number, Arrival> | null;

  constructor(member: SimMember, plan: Plan) {
    this.#member = member;
    this.#limits = memberLimits(plan);
    this.#arrivals = plan.memberLimits === undefined ? null : new Map();
  }

  asked(requestId: number, request: Request, open: number): void {
    if (this.#arrivals === null) return;
    const stateBytes = this.#member.machine!.size?.() ?? 0;
    const asked = request as AskedRequest['request'];
    const others = Array.from(this.#arrivals.values(), (one) => one.request);
    const mayWait = mayLackMemory(this.#member, [...others, asked]);
    this.#arrivals.set(requestId, {
      open,
      request: asked,
      stateBytes,
      mayWait,
      names: namesIn(request),
    });
  }

  /** Checks a reply. `open` is the number of unanswered requests, including this one. */
  answered(requestId: number, reply: ClientReply, open: number): void {
    const arrival = this.#arrivals?.get(requestId);
    if (arrival === undefined) return;
    this.#arrivals!.delete(requestId);
    const { maxOpenRequests } = this.#limits;
    const { stateBytes, names } = arrival;
    const code = reply.type === 'Refused' ? reply.code : null;

    if (code === 'OVERLOADED' && Math.max(open, arrival.open) <= maxOpenRequests) {
      throw this.#violation(
        'S27',
        msg`refuses a request with OVERLOADED while only ${open} requests are open, although it allows ${maxOpenRequests}`,
      );
    }
    if (arrival.mayWait) return;
    if (code === 'STATE_LIMIT') this.#checkRefusal(names, stateBytes);
    else if (reply.type === 'Ok') this.#checkAccepted(names, stateBytes);
  }

  /** Checks a forwarded request. Between members, LOG_LIMIT stands for STATE_LIMIT. */
  forwarded({ data, checksum, refusal }: ForwardProposal, isAppended: boolean): void {
    if (this.#arrivals === null || (refusal !== 'LOG_LIMIT' && !isAppended)) return;
    const { kind, body } = readEnvelope({ data, checksum } as Entry);
    const names = kind === COMMAND || kind === BATCH ? namesOf(kind === BATCH ? body : [body]) : [];
    const stateBytes = this.#member.machine!.size?.() ?? 0;
    if (isAppended) this.#checkAccepted(names, stateBytes);
    else this.#checkRefusal(names, stateBytes);
  }

  #checkRefusal(names: readonly unknown[], stateBytes: number): void {
    const { maxStateBytes } = this.#limits;
    if (stateBytes <= maxStateBytes && !this.#knowsFullPeer()) {
      const what = msg`refuses a request with STATE_LIMIT, although its state has only ${stateBytes} of the allowed ${maxStateBytes} bytes`;
      throw this.#violation('S27', what);
    }
    if (!names.every((name) => ALLOWED.has(name))) return;
    throw this.#violation(
      'S27',
      'refuses a request with STATE_LIMIT, although the request adds no data',
    );
  }

  /** A peer that lags, or keeps its state in another place, can be full while this member is not. */
  #knowsFullPeer(): boolean {
    const { raft, peers } = this.#member.replica!;
    return raft.configuration.members.some(({ id }) => peers.get(id)?.limit?.isFull);
  }

  #checkAccepted(names: readonly unknown[], stateBytes: number): void {
    const { maxStateBytes } = this.#limits;
    const growing = names.find((name) => GROWING.has(name));
    if (stateBytes <= maxStateBytes || growing === undefined) return;
    throw this.#violation(
      'S22.state-size',
      msg`accepts a ${String(growing)} although its state has ${stateBytes} bytes, above the limit of ${maxStateBytes}`,
    );
  }

  #violation(rule: string, what: Part): Violation {
    return new Violation(rule, msg`${this.#member} ${what}`);
  }
}

function namesIn(request: Request): readonly unknown[] {
  if (request.type === 'Command') return namesOf([request.command]);
  return request.type === 'Batch' ? namesOf(request.commands) : [];
}

/** Anything malformed has the name null, which may be accepted or refused. */
function namesOf(commands: unknown): readonly unknown[] {
  if (!Array.isArray(commands)) return [null];
  return commands.flatMap((command: unknown) => {
    if (!Array.isArray(command)) return [null];
    return command[0] === 'transact' ? namesOf(command[2]) : [command[0] as unknown];
  });
}
