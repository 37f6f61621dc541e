/** Runs the user's client function up to one of its steps, and keeps that step from being sent. */
import { type Phase, Randomness, UserMistake } from '../../../../../sim/src/index.ts';
import type { ClientIteration } from '../../define.ts';
import type { ClientModule } from '../client-iterations.ts';
import type { Host } from '../host.ts';
import type { ProgramFunctions } from '../seen.ts';
import type { ProgramWorld } from '../world.ts';
import { Footprint } from './footprint.ts';
import { readReply } from './replies.ts';
import type { Traffic } from './traffic.ts';
import type { ClientStep, Race } from './trial.ts';

type Action = () => unknown;
/** Records an action as an operation, and never rejects. */
type Perform = (action: Action) => Promise<unknown>;

export interface Performed extends ClientStep {
  error: string | null;
  /** Sums up the answer and the number of statements, which change when a loop meets a limit. */
  course: string;
  /** This is true if the step used GET, or if nothing was committed while it ran. */
  seemsToRead: boolean;
  hasWritten: boolean;
  readonly footprint: Footprint;
  /** Holds the target and the body of the step's last HTTP request, or null if it has sent none. */
  request: string | null;
}

export interface HeldStep {
  readonly name: string;
  readonly host: Host;
  readonly action: Action;
  readonly perform: Perform;
  /** Lets the client go on to another step. The returned function has that step once it is held. */
  resume(output: unknown, next: ClientStep): () => HeldStep | undefined;
}

export interface Iteration {
  readonly number: number;
  /** Seeds `Math.random` of the client, so that it makes the same choices. Null leaves it alone. */
  readonly choices: number | null;
  readonly between?: Race['between'];
}

export const stepKey = ({ name, occurrence }: ClientStep): string => `${occurrence} ${name}`;

const MAX_ROUNDS = 200;
const NOT_AWAITED =
  "the client's function returned before this operation had ended. Put await before operation(...)";

/**
 * Stands for the result of a step that was not sent. It can be taken apart, but throws when it is
 * put into a request, so that no service gets `undefined` for an id.
 */
const MISSING: unknown = new Proxy(() => {}, {
  get: (_, key) => (key === 'then' ? undefined : MISSING),
  apply() {
    throw new Error('it needs the result of a step that was not sent');
  },
});

export class Flow {
  readonly performed: Performed[] = [];
  readonly held: HeldStep[] = [];
  usesRandom = false;
  /** This is set when the client function has returned or thrown. */
  end: { readonly error: unknown } | null = null;
  readonly #host: Host;
  /** All wanted steps but the last return at once, so that the next one is reached. */
  #wanted: readonly ClientStep[];
  readonly #counts = new Map<string, number>();
  readonly #traffic: Traffic;
  readonly #between: Race['between'];

  constructor(
    host: Host,
    wanted: readonly ClientStep[],
    traffic: Traffic,
    between?: Race['between'],
  ) {
    this.#between = between;
    this.#traffic = traffic;
    this.#host = host;
    this.#wanted = wanted;
  }

  get hasArrived(): boolean {
    return this.#wanted.length > 0 && this.held.length === this.#wanted.length;
  }

  /** From here on the input of a step may hold `MISSING`, which a history cannot record. */
  get lacksResults(): boolean {
    return this.#between !== undefined && this.held.length > 0;
  }

  operation(name: string, action: Action, perform: Perform): Promise<unknown> {
    // The rest of the iteration never runs.
    if (this.hasArrived) return new Promise(() => {});
    const occurrence = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, occurrence);

    const next = this.#wanted[this.held.length];
    if (next?.name === name && next.occurrence === occurrence)
      return this.#hold({ name, host: this.#host, action, perform });
    const isBetween = this.lacksResults;
    // A client that repeats a step until it has a certain result would never end.
    if (isBetween && occurrence > MAX_ROUNDS) {
      this.end = { error: undefined };
      return new Promise(() => {});
    }
    if (isBetween && this.#between === 'skipped') return Promise.resolve(MISSING);

    const step: Performed = {
      name,
      occurrence,
      error: NOT_AWAITED,
      course: '',
      seemsToRead: false,
      hasWritten: false,
      footprint: new Footprint(),
      request: null,
    };
    this.performed.push(step);
    const traffic = this.#traffic;
    traffic.footprint = this.#wanted.length === 0 ? step.footprint : null;
    const { statements, commits, writes } = traffic;
    const onEnd = (failure: { readonly error: unknown } | null): void => {
      const call = traffic.takeCall(this.#host);
      const { outcome, reason, gist } = readReply(name, failure, call);
      step.seemsToRead = call?.commits === false || traffic.commits === commits;
      step.hasWritten = traffic.writes > writes;
      step.request = call === undefined ? null : `${call.target} ${call.request.body}`;
      step.error = outcome === 'ok' ? null : reason;
      step.course = `${gist} ${traffic.statements - statements}`;
    };
    const result = perform(async () => {
      try {
        traffic.takeCall(this.#host);
        const output = await action();
        onEnd(null);
        return output;
      } catch (error) {
        onEnd({ error });
        throw error;
      }
    });
    return isBetween ? result.then((output) => (step.error === null ? output : MISSING)) : result;
  }

  #hold(step: Omit<HeldStep, 'resume'>): Promise<unknown> {
    return new Promise((resolve) => {
      const resume: HeldStep['resume'] = (output, next) => {
        this.#wanted = [...this.#wanted, next];
        inProgram(this.#host, () => resolve(output));
        return () => this.held[this.#wanted.length - 1];
      };
      this.held.push({ ...step, resume });
      if (!this.hasArrived) resolve(this.#between && MISSING);
    });
  }
}

/** One iteration may take this many µs. */
const TIME_LIMIT = 600_000_000;

export class Flows {
  readonly #world: ProgramWorld;
  readonly #clients = new Map<Host, { readonly run: Action; readonly random: () => number }>();
  readonly #current = new Map<Host, Flow>();

  readonly #traffic: Traffic;

  constructor(world: ProgramWorld, traffic: Traffic) {
    this.#traffic = traffic;
    this.#world = world;
  }

  has(host: Host): boolean {
    return this.#clients.has(host);
  }

  /** This is called within the client's program, once that has loaded. */
  add(host: Host, module: ClientModule): void {
    this.#clients.set(host, { run: module.default as Action, random: Math.random });
  }

  /** Lets the calls of `operation` on a host pass through its current iteration. */
  intercept(host: Host, plain: ProgramFunctions): ProgramFunctions {
    const operation: ProgramFunctions['operation'] = (name, ...given) => {
      const [flow, action] = [this.#current.get(host), given.at(-1)];
      // An operation within a step that is being sent is a part of that step.
      const isStep = flow !== undefined && !this.#traffic.isWithinRequest;
      if (!isStep || typeof name !== 'string' || typeof action !== 'function')
        return plain.operation(name, ...given);
      const input = flow.lacksResults ? [] : given.slice(0, -1);
      const perform: Perform = (wrapped) => plain.operation(name, ...input, wrapped);
      return flow.operation(name, action as Action, perform);
    };
    return { ...plain, operation };
  }

  /** Runs one iteration to its end, or until it has arrived at the wanted steps. */
  *run(
    host: Host,
    { number, choices, between }: Iteration,
    wanted: readonly ClientStep[] = [],
  ): Phase<Flow> {
    const flow = new Flow(host, wanted, this.#traffic, between);
    this.#current.set(host, flow);
    const { run, random } = this.#clients.get(host)!;
    const client = Number(host.name.replace(/\D+/g, ''));
    const argument: ClientIteration = { client, iteration: number };
    const draws = new Randomness(this.#world.plan.root).stream('races.choices', choices ?? 0);

    const start = async (): Promise<void> => {
      Math.random = (): number => {
        flow.usesRandom = true;
        return choices === null ? random() : draws.uint32() / 2 ** 32;
      };
      await (run as (argument: ClientIteration) => unknown)(argument);
    };
    inProgram(host, () => {
      start().then(
        () => (flow.end = { error: undefined }),
        (error: unknown) => (flow.end = { error: error ?? 'undefined' }),
      );
    });

    const isMet = (): boolean => flow.end !== null || flow.hasArrived;
    const hasEnded = yield { until: this.#world.now + TIME_LIMIT, isMet };
    this.#traffic.footprint = null;
    // The client may wait in vain for a mail of a step that was not sent.
    if (hasEnded || flow.lacksResults) return flow;
    const last = flow.performed.at(-1);
    throw new UserMistake(
      `an iteration of the client has not ended after ${TIME_LIMIT / 1e6} s${last ? `, at the step "${last.name}"` : ''}. Let its function return after one pass, and give each request a timeout`,
    );
  }
}

/** Runs code of a program in an event of its own. */
export function inProgram(host: Host, run: () => void): void {
  host.timers.setImmediate(run);
  host.arm();
}
