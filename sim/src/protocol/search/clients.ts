/** Chooses the requests of a search from the protocol's workload. */

import { isRecord } from '../../../../packages/codec/src/index.ts';
import type { RequestStep } from '../../schedule/step.ts';
import type { Stream } from '../../time/random.ts';
import { StreamDraw } from '../../workloads/user-workload.ts';
import type { WorkloadClient } from '../clients.ts';
import type { Invocation } from '../early-observer.ts';
import type { ProtocolPlayer } from '../schedule/player.ts';
import type { ProtocolSystem } from '../system.ts';
import { SkewedDraw } from './skewed-draw.ts';

/** The workload has returned an operation that cannot be written as a schedule's step. */
export class NoStepForOperation extends Error {}

/** A delayed request repeats one of this many most recent operations. */
const RECENT = 6;

interface Sent {
  readonly step: RequestStep;
  /** Whether the workload chose the member to which the request goes. */
  readonly isAddressed: boolean;
  outcome: Invocation['outcome'];
}

interface Client extends WorkloadClient {
  latest: Sent | null;
}

export class SearchClients {
  readonly #system: ProtocolSystem;
  readonly #player: ProtocolPlayer;
  readonly #draw: StreamDraw;
  readonly #clients: readonly Client[];
  readonly #sent: Sent[] = [];
  readonly #byOperation = new Map<number, Sent>();
  /** The probabilities that an answer is lost, and that a client repeats an open operation. */
  readonly #lostAnswers: number;
  readonly #retries: number;

  constructor(system: ProtocolSystem, stream: Stream) {
    const draw = new StreamDraw(stream);
    this.#system = system;
    this.#player = system.player!;
    this.#draw = draw;
    this.#lostAnswers = draw.pick([0, 0, 0, 0.3]);
    this.#retries = draw.pick([0, 0.3, 0.8]);
    const skew = { strength: draw.pick([0, 0.8, 1, 1]), salt: stream.uint32() };
    const load = { ...system.world.plan.workload, keys: draw.pick([1, 1, 2, 3]) };
    this.#clients = Array.from({ length: draw.pick([2, 3, 5, 16]) }, (_, index) => ({
      index,
      draw: new SkewedDraw(stream, index, load, skew),
      user: null,
      latest: null,
    }));
  }

  /** Makes a random client retry its pending operation, or abandon it and start a new one. */
  request(member: string): void {
    const draw = this.#draw;
    const first = draw.pick(this.#clients);
    const client = first.latest?.outcome === 'open' ? draw.pick(this.#clients) : first;
    const { latest } = client;
    if (latest?.outcome === 'open' && latest.step.mode !== undefined && draw.chance(this.#retries))
      this.#repeat(latest, member);
    else this.#begin(client, member);
  }

  /** Delivers a delayed attempt of an earlier operation, after its client has moved on. */
  lateRequest(member: string): void {
    const sent = this.#sent.at(-this.#draw.integer(1, RECENT));
    // Never resend a failed operation: that outcome promises that it will not take effect.
    if (sent?.step.mode === 'retry' && sent.outcome !== 'fail') this.#repeat(sent, member);
  }

  onComplete(operation: Invocation): void {
    const sent = this.#byOperation.get(operation.id);
    if (sent === undefined) return;
    sent.outcome = operation.outcome;
    if (operation.outcome === 'ok')
      this.#system.clients.learn(this.#clients[sent.step.client]!, sent.step, operation.output);
  }

  /**
   * Resends a request. Even if the workload addressed it to one member, the retry sometimes goes to
   * another, as it may outside a search.
   */
  #repeat({ step, isAddressed }: Sent, member: string): void {
    this.#player.take(isAddressed && this.#draw.chance(0.8) ? step : { ...step, member });
  }

  #begin(client: Client, chosen: string): void {
    const { clients, world } = this.#system;
    const { id: operation, asked } = clients.draw(client);
    const { f, to, input = null } = asked;
    const named = to === undefined ? null : world.member(clients.idOf(to, f));
    // The target member is down, so the request is lost and no step is recorded.
    if (named?.isRunning === false) {
      if (client.latest !== null) this.#byOperation.delete(client.latest.step.operation);
      client.latest = null;
      return;
    }
    const member = named?.name ?? chosen;
    const mode = asked.readOnly === true ? 'readOnly' : asked.retry === true ? 'retry' : undefined;
    const { index } = client;
    const step: RequestStep = { step: 'request', member, client: index, operation, f, input, mode };
    if (!/^\S+$/.test(f) || !isJson(input)) throw new NoStepForOperation();

    client.latest = { step, isAddressed: named !== null, outcome: 'open' };
    this.#sent.push(client.latest);
    this.#byOperation.set(operation, client.latest);
    if (mode !== 'readOnly' && this.#draw.chance(this.#lostAnswers))
      this.#player.take({ step: 'lose', client: index, operation });
    this.#player.take(step);
  }
}

/**
 * Whether the value is unchanged by a round trip through JSON. Checking this is much quicker than
 * formatting the step that contains it and parsing that again.
 */
function isJson(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  if (Array.isArray(value)) return Array.from(value).every(isJson);
  if (isRecord(value)) return Object.values(value).every(isJson);
  return value === null || typeof value === 'string' || typeof value === 'boolean';
}
