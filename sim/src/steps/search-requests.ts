/**
 * Draws what clients and operators ask of a Raft cluster in a search by steps. Each run has its own
 * mix, since one kind of request can mask bugs in another: a membership change blocks the next one,
 * and a write confirms the leadership on which a read depends.
 */

import type { SimMember } from '../raft/member.ts';
import {
  type ScheduledChange,
  type ScheduleStep,
  SESSION_TIMEOUT,
  type StoreStep,
} from '../schedule/step.ts';
import type { StreamDraw } from '../workloads/user-workload.ts';
import type { StepsSystem } from './system.ts';

type Kind = 'put' | 'get' | 'lease-get' | 'session' | 'retry' | 'change' | 'transfer' | 'snapshot';

const CLIENTS = 3;
/** A retry picks one of this many most recent operations. */
const RECENT = 4;

export class SearchRequests {
  /** How many spare members this run needs, which membership changes can add to the cluster. */
  readonly newMembers: number;
  readonly #system: StepsSystem;
  readonly #draw: StreamDraw;
  /** The kinds of requests to pick from, each repeated according to its weight. */
  readonly #kinds: readonly Kind[];
  /** The operations so far, in the same order as in the clients' history. */
  readonly #operations: StoreStep[] = [];

  constructor(system: StepsSystem, draw: StreamDraw) {
    this.#system = system;
    this.#draw = draw;
    const some = (kind: Kind, weights: readonly number[]): Kind[] =>
      new Array<Kind>(draw.pick(weights)).fill(kind);
    this.#kinds = [
      ...some('put', [2, 6]),
      ...some('get', [0, 2, 6]),
      ...some('lease-get', system.world.plan.raft.leaseReads ? [2, 6] : [0]),
      ...some('session', [0, 1]),
      ...some('retry', [0, 2]),
      ...some('change', [0, 0, 2, 6]),
      ...some('transfer', [0, 0, 1]),
      ...some('snapshot', [0, 0, 2]),
    ];
    this.newMembers = this.#kinds.includes('change') ? draw.pick([0, 1, 2]) : 0;
  }

  /** Draws a request to the running member `at`. The caller must execute the returned step. */
  next(at: SimMember): ScheduleStep {
    const draw = this.#draw;
    const step = draw.pick(this.#kinds);
    const member = at.name;
    const client = draw.integer(0, CLIENTS - 1);
    if (step === 'snapshot') return { step, member };
    if (step === 'transfer') return { step, member, subject: this.#anyMember().name };
    if (step === 'change') return this.#change(at);
    if (step === 'session') return { step, member, client, timeout: SESSION_TIMEOUT };

    const earlier = step === 'retry' ? this.#toRepeat() : undefined;
    if (earlier !== undefined) return { ...earlier, member };
    const operation = this.#operations.length + 1;
    const key = draw.chance(0.8) ? 'k0' : 'k1';
    this.#operations.push({
      step: step === 'retry' ? 'put' : step,
      member,
      client,
      operation,
      key,
    });
    return this.#operations.at(-1)!;
  }

  #toRepeat(): StoreStep | undefined {
    const position = this.#operations.length - this.#draw.integer(1, RECENT);
    return this.#system.clients.mayRepeat(position) ? this.#operations[position] : undefined;
  }

  #change({ name: member, raft }: SimMember): ScheduleStep {
    const draw = this.#draw;
    const { members, outgoing } = raft!.configuration;
    if (outgoing !== null) return { step: 'change', member, mode: 'explicit', changes: [] };

    const changeOf = ({ id, name: subject }: SimMember): ScheduledChange => {
      const role = members.find((one) => one.id === id)?.role;
      if (role === undefined) return { change: draw.pick(['add', 'add learner']), subject };
      const other = role === 'voter' ? 'demote' : 'promote';
      return { change: draw.pick([other, 'remove']), subject };
    };
    const mode = draw.pick(['single', 'single', 'joint', 'explicit'] as const);
    const count = mode === 'single' ? 1 : draw.integer(1, 3);
    const subjects = new Set(Array.from({ length: count }, () => this.#anyMember()));
    return { step: 'change', member, mode, changes: [...subjects].map(changeOf) };
  }

  #anyMember(): SimMember {
    return this.#draw.pick(this.#system.world.members);
  }
}
