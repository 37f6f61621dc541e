/** Runs the user's client function up to one of its steps, and keeps that step from being sent. */
import { Randomness } from 'seedraft/sim';
import { type Phase, UserMistake } from '#simulator';
import type { ClientIteration } from '../../define.ts';
import { shortened } from '../../servers/sessions/session.ts';
import type { ClientModule } from '../client-iterations.ts';
import type { Host } from '../host.ts';
import { describe, type ProgramFunctions } from '../seen.ts';
import type { ProgramWorld } from '../world.ts';
import type { Traffic } from './traffic.ts';

export type Action = () => unknown;
/** Records an action as an operation, and never rejects. */
export type Perform = (action: Action) => Promise<unknown>;

/** A call of `operation`. */
export interface Step {
  readonly name: string;
  /** Counts the calls with this name in one iteration, from 1. */
  readonly occurrence: number;
}

export interface Performed extends Step {
  /** Null if it has succeeded. */
  error: string | null;
}

export interface HeldStep {
  readonly host: Host;
  readonly action: Action;
  readonly perform: Perform;
}

export interface Iteration {
  readonly number: number;
  /** Seeds `Math.random` of the client, so that it makes the same choices. Null leaves it alone. */
  readonly choices: number | null;
}

export const keyOf = ({ name, occurrence }: Step): string => `${occurrence} ${name}`;

const MAX_REASON = 160;

export const reasonOf = (error: unknown): string =>
  shortened(describe(error).replaceAll(/\s+/g, ' '), MAX_REASON);

export class Flow {
  readonly performed: Performed[] = [];
  readonly held: HeldStep[] = [];
  usesRandom = false;
  /** Set when the client function has returned or thrown. */
  end: { readonly error: unknown } | null = null;
  readonly #host: Host;
  /** Neighbours. All but the last return undefined at once, so that the next one is reached. */
  readonly #wanted: readonly Step[];
  readonly #counts = new Map<string, number>();

  readonly #takeStatus: () => number;

  constructor(host: Host, wanted: readonly Step[], takeStatus: () => number) {
    this.#takeStatus = takeStatus;
    this.#host = host;
    this.#wanted = wanted;
  }

  get hasArrived(): boolean {
    return this.#wanted.length > 0 && this.held.length === this.#wanted.length;
  }

  operation(name: string, action: Action, perform: Perform): Promise<unknown> {
    // The rest of the iteration never runs.
    if (this.hasArrived) return new Promise(() => {});
    const occurrence = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, occurrence);

    const next = this.#wanted[this.held.length];
    if (next?.name === name && next.occurrence === occurrence) {
      this.held.push({ host: this.#host, action, perform });
      return this.hasArrived ? new Promise(() => {}) : Promise.resolve(undefined);
    }

    const step: Performed = { name, occurrence, error: 'it has not ended' };
    this.performed.push(step);
    return perform(async () => {
      try {
        this.#takeStatus();
        const output = await action();
        const status = this.#takeStatus();
        step.error = status >= 400 ? `HTTP ${status}` : null;
        return output;
      } catch (error) {
        step.error = reasonOf(error);
        throw error;
      }
    });
  }
}

/** Of one iteration, in µs. */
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

  /** Called within the client's program, once that has loaded. */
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
      const perform: Perform = (wrapped) => plain.operation(name, ...given.slice(0, -1), wrapped);
      return flow.operation(name, action as Action, perform);
    };
    return { ...plain, operation };
  }

  /** Runs one iteration to its end, or until it has arrived at the wanted steps. */
  *run(host: Host, { number, choices }: Iteration, wanted: readonly Step[] = []): Phase<Flow> {
    const flow = new Flow(host, wanted, () => this.#traffic.takeStatus(host));
    this.#current.set(host, flow);
    const { run, random } = this.#clients.get(host)!;
    const client = Number(host.name.replace(/\D+/g, ''));
    const argument: ClientIteration = { client, iteration: number, visit: number };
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
    if (yield { until: this.#world.now + TIME_LIMIT, isMet }) return flow;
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
