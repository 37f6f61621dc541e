/**
 * The trace of a run of a protocol as readable lines: `n1 <- n2 Write {"key":"k0"} at=1200`,
 * followed by the member's effects. Only created on request, for a range of event numbers.
 */

import type { Flight, Loss } from '../engine/link.ts';
import { linkWaitText } from '../engine/link-wait.ts';
import { logLine } from '../engine/log-lines.ts';
import type { NetworkTrace } from '../engine/network.ts';
import type { TraceRange } from '../engine/result.ts';
import type { Observer } from '../plan/observer.ts';
import { seconds } from '../time/clock.ts';
import { shortClientName } from './client-numbers.ts';
import { reasonOf } from './describe-event.ts';
import type { ProtocolObserver } from './early-observer.ts';
import type { ProtocolEffects, ProtocolInput, ProtocolOutcome } from './protocol.ts';
import type { ProtocolWorld } from './world.ts';

export class ProtocolTrace implements NetworkTrace, ProtocolObserver {
  readonly lines: string[] = [];
  /** Adds faults and crashes. */
  readonly observer: Observer = {
    onCrash: (member) => this.#logInRange(`${member.name} is down`),
    onFault: (fault, phase, message) => this.#logInRange(`${phase} ${fault}: ${message}`),
  };
  readonly #world: Pick<ProtocolWorld, 'choices' | 'endpointName' | 'network' | 'now'>;
  readonly #range: TraceRange;

  constructor(
    world: Pick<ProtocolWorld, 'choices' | 'endpointName' | 'network' | 'now'>,
    range: TraceRange,
  ) {
    this.#world = world;
    this.#range = range;
  }

  get #isInRange(): boolean {
    const { events } = this.#world.choices;
    return events > this.#range.from && events <= this.#range.to;
  }

  #logInRange(text: string): void {
    if (this.#isInRange) this.#log(text);
  }

  #log(text: string): void {
    this.lines.push(`#${this.#world.choices.events - 1} t=${seconds(this.#world.now)} ${text}`);
  }

  onInput(member: string, input: ProtocolInput): void {
    if (this.#isInRange) this.#log(`${member} ${formatInput(input)} at=${input.at}`);
  }

  onLog(member: string, values: readonly unknown[]): void {
    if (this.#isInRange) this.#log(`  ${member} logs: ${logLine(values)}`);
  }

  onReached(member: string, moment: string): void {
    this.#logInRange(`  ${member} reaches "${moment}"`);
  }

  onStep(
    member: string,
    _input: ProtocolInput,
    { persist, replies, deadline }: ProtocolEffects,
  ): void {
    if (!this.#isInRange) return;
    if (persist !== undefined) {
      const tag = persist.tag === undefined ? '' : ` tag=${text(persist.tag)}`;
      this.#log(`  ${member} persists ${text(persist.records)}${tag}`);
    }
    for (const reply of replies ?? []) {
      const what = 'output' in reply ? text(reply.output) : reasonOf(reply);
      this.#log(`  ${member} answers request ${reply.request}: ${what}`);
    }
    if (deadline !== undefined) this.#log(`  ${member} deadline=${deadline ?? 'none'}`);
  }

  onInvoke(operation: ProtocolOutcome): void {
    this.#logInRange(`${formatOperation(operation)} invoked`);
  }

  onComplete(operation: ProtocolOutcome): void {
    if (!this.#isInRange) return;
    const { outcome, output } = operation;
    const answer = outcome === 'ok' ? ` = ${text(output)}` : '';
    this.#log(`${formatOperation(operation)} ${outcome}${answer}`);
  }

  onSend(flight: Flight, arrival: number): void {
    if (!this.#isInRange) return;
    this.#log(
      `  ${this.#formatFlight(flight)} ${arrival === Infinity ? 'is sent' : `arrives t=${seconds(arrival)}`}${linkWaitText(flight)}`,
    );
  }

  onLost(flight: Flight, loss: Loss): void {
    if (this.#isInRange) this.#log(`  ${this.#formatFlight(flight)} is lost: ${loss}`);
  }

  #formatFlight(flight: Flight): string {
    const { from, to } = flight.link!;
    const { endpointName } = this.#world;
    const copy = flight.copy ? ' (copy)' : '';
    const type = this.#world.network.typeOf(flight);
    return `${endpointName(from)}->${endpointName(to)} ${type}#${flight.ordinal}${copy}`;
  }
}

export function formatInput(input: ProtocolInput): string {
  switch (input.type) {
    case 'Receive':
      return `<- ${input.from} ${text(input.message)}`;
    case 'Request':
      return `<- ${input.request.client} ${input.request.f} ${text(input.request.input)} (request ${input.request.id}, operation ${input.request.operation})`;
    case 'Persisted':
      return `Persisted tag=${text(input.tag)}`;
    default:
      return input.type;
  }
}

export function formatOperation({ client, f, input, id }: ProtocolOutcome): string {
  return `${shortClientName(client)} ${f} ${text(input)} (operation ${id})`;
}

function text(value: unknown): string {
  return JSON.stringify(value) ?? 'nothing';
}
