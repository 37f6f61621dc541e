/**
 * The driver of cluster.ts for a definition with tables. It adds what a real member adds: a wall
 * clock and a supervisor. Each member can run its own version of the definition.
 */
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { UNSUPERVISED } from '../../packages/machine/src/tables/evaluation/supervised.ts';
import { resultOf, START } from '../machine/tables/alone.ts';
import { TestCluster } from './cluster.ts';

export const NO_SESSION = { sessionId: 0, sequence: 0, firstIncomplete: 0 };

export const command = (name, input, session = {}) => ({
  type: 'Command',
  ...NO_SESSION,
  ...session,
  command: encodeRequest(name, input),
});

/** Returns the result of an operation, or else the code or the type of its reply. */
const outcome = (reply) =>
  reply?.type === 'Ok' ? resultOf(reply.value) : (reply?.code ?? reply?.type);

export class TableCluster extends TestCluster {
  /** By member id, how many ms its wall clock is ahead. */
  skews = {};
  /** The inputs of all cores since the last `takeSteps`. */
  #steps = [];
  /** What a member finds at its next start. */
  #next;

  /** Starts the members, and waits until member 1 leads. */
  constructor(definition, { passes, ...options } = {}) {
    const next = { definition, jump: undefined };
    super({
      tracer: (id) => ({
        onStep: (input) => this.#steps.push({ ...input, member: id, at: Math.floor(this.now) }),
      }),
      ...options,
      raft: { forwardProposals: true, leaseReads: false, ...options.raft },
      machine: () => next.definition(),
      own: (id, { recovered }) => ({
        wallClock: () => this.date + (this.skews[id] ?? 0),
        recovered: { ...recovered, jump: next.jump },
      }),
    });
    this.#next = next;
    if (passes) this.passes = passes;
    this.run(250);
    this.lead(1);
  }

  /** The true date, in ms since 1970. */
  get date() {
    return START + Math.floor(this.now);
  }

  start(id) {
    super.start(id);
    this.member(id).supervisor = {
      ...UNSUPERVISED,
      wake: () => this.wake(id),
      propose: (operation, done) => {
        const asked = this.ask(id, { type: 'Command', ...NO_SESSION, command: operation });
        this.later(10, () => done(this.replies.get(asked)?.value));
      },
    };
    this.evaluation(id)?.supervise(this.member(id).supervisor);
  }

  /** Lets time pass, then throws the error of any member that has stopped by itself. */
  run(ms) {
    super.run(ms);
    for (const { death } of this.members) if (death !== null) throw death;
  }

  /** Lets time pass until the condition holds, and returns how many ms that took. */
  until(isMet) {
    for (let ms = 0; ms < 20_000; ms += 1) {
      if (isMet()) return ms;
      this.run(1);
    }
    throw new Error(`The condition never holds: ${isMet}`);
  }

  evaluation(id) {
    return this.member(id).machine.evaluation;
  }

  lead(id) {
    if (this.leader() !== id) this.call(this.leader(), { type: 'TransferLeadership', target: id });
    this.run(50);
  }

  /** Restarts members with another definition. */
  deploy(definition, ...ids) {
    this.#next.definition = definition;
    for (const id of ids) {
      this.crash(id);
      this.start(id);
    }
    this.introduce();
  }

  /** Restarts all members as `seedraft restore` leaves them: with a snapshot and a planned jump. */
  restore() {
    this.settle();
    this.#next.jump = { from: this.replica(1).appliedIndex, to: 1e15 };
    const ids = this.members.map(({ id }) => id);
    for (const id of ids) this.call(id, { type: 'Snapshot' });
    this.deploy(this.#next.definition, ...ids);
  }

  command(name, input, session) {
    return outcome(this.call(this.leader(), command(name, input, session)));
  }

  query(id, name, mode = 'linearizable') {
    return outcome(this.call(id, { type: 'Query', mode, query: encodeRequest(name, undefined) }));
  }

  /** A request that is still open has the answer undefined. */
  answers(requestIds) {
    return requestIds.map((id) => outcome(this.replies.get(id)));
  }

  /** Returns a list that collects the results of a live query, and 'lost' if the member ends it. */
  follow(id, name) {
    const results = [];
    this.replica(id).watches.begin(
      { call: encodeRequest(name, undefined), after: 0 },
      {
        onChange: (_, answer) => results.push(resultOf(answer)),
        onLost: () => results.push('lost'),
      },
    );
    return results;
  }

  /** Returns the inputs of one type that the cores have had since the last call. */
  takeSteps(type) {
    return this.#steps.splice(0).filter((step) => step.type === type);
  }
}

/** Returns the distinct intervals between consecutive events. */
export const intervals = (events) => [
  ...new Set(events.slice(1).map(({ at }, n) => at - events[n].at)),
];
