/**
 * Checks a member's limits for clients: they hold (S22), and a request is refused for a limit only
 * if that is reached (S27).
 */

import type { AskedRequest, ClientReply } from 'seedraft/replica';
import type { Submission } from '../clients/connection.ts';
import type { Plan } from '../plan/plan.ts';
import { memberLimits } from '../plan/settings.ts';
import type { Part } from '../violations/text.ts';
import { msg } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import type { SimMember } from './member.ts';

type Request = AskedRequest['request'] | Submission['request'];

/** The clients' commands that the manual allows even when the state is at its limit. */
const DELETIONS: readonly unknown[] = ['delete', 'deleteMany', 'flush'];

interface Arrival {
  /** The number of open requests, including this one. */
  readonly open: number;
  readonly stateBytes: number;
  /** The names of its commands. */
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
    this.#arrivals.set(requestId, { open, stateBytes, names: namesIn(request) });
  }

  /** Checks a reply. `open` is the number of unanswered requests, including this one. */
  answered(requestId: number, reply: ClientReply, open: number): void {
    const arrival = this.#arrivals?.get(requestId);
    if (arrival === undefined) return;
    this.#arrivals!.delete(requestId);
    const { maxOpenRequests, maxStateBytes } = this.#limits;
    const { stateBytes, names } = arrival;
    const code = reply.type === 'Refused' ? reply.code : null;

    if (code === 'OVERLOADED' && Math.max(open, arrival.open) <= maxOpenRequests) {
      throw this.#violation(
        'S27',
        msg`is OVERLOADED by ${open} requests, and allows ${maxOpenRequests}`,
      );
    }
    if (code === 'STATE_LIMIT' && names.every((name) => DELETIONS.includes(name))) {
      throw this.#violation('S27', 'refuses a request with STATE_LIMIT that adds nothing');
    }
    if (reply.type === 'Ok' && stateBytes > maxStateBytes && names.includes('put')) {
      throw this.#violation(
        'S22.state-size',
        msg`accepts a put with ${stateBytes} bytes, above ${maxStateBytes}`,
      );
    }
  }

  #violation(rule: string, what: Part): Violation {
    return new Violation(rule, msg`${this.#member} ${what}`);
  }
}

function namesIn(request: Request): readonly unknown[] {
  const nameOf = (command: unknown): unknown => (Array.isArray(command) ? command[0] : null);
  if (request.type === 'Command') return [nameOf(request.command)];
  const hasMany = request.type === 'Batch' && Array.isArray(request.commands);
  return hasMany ? request.commands.map(nameOf) : [];
}
