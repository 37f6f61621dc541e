/**
 * Tells why programs do not work in a run without faults. A client sees only a refused connection
 * or a status, while the simulator also knows the ports, the responses and the logs.
 */
import type { SeenOperation } from '../../define.ts';
import type { Connection } from '../../kernel/tcp.ts';
import type { Host } from '../host.ts';
import { NOT_PLAIN_DATA, type SeenRun, statusIn } from '../seen.ts';
import type { Startup } from '../startup.ts';
import type { ProgramWorld } from '../world.ts';
import { describePorts, FailedConnections } from './connections.ts';
import { logExcerpt, looksLikeError, responseExcerpt } from './excerpts.ts';

const MAX_RESPONSE_CHARACTERS = 4096;
/** Later operations mostly fail because the first ones have. */
const MAX_OPERATIONS = 3;
const MAX_LOG_ENTRIES = 2;

export class Causes {
  readonly #world: ProgramWorld;
  readonly #seen: SeenRun;
  readonly #startups: readonly Startup[];
  readonly #connections: FailedConnections;
  /** The first response with a status from 400, by the name of its operation. */
  readonly #refusals = new Map<string, { text: string }>();
  readonly #unfinished = new WeakMap<Connection, { text: string }>();

  constructor(world: ProgramWorld, seen: SeenRun, startups: readonly Startup[]) {
    this.#world = world;
    this.#seen = seen;
    this.#startups = startups;
    this.#connections = new FailedConnections(world);
    world.tcpObservers.push((_host, connection, activity) => {
      if (activity.type === 'wrote') this.#onWrite(connection, activity.bytes);
    });
  }

  #onWrite(connection: Connection, bytes: Uint8Array): void {
    const status = statusIn(bytes);
    if (status !== null) {
      this.#unfinished.delete(connection);
      const name = this.#seen.soleOperationOn(connection.peer)?.name;
      if (status < 400 || name === undefined || this.#refusals.has(name)) return;
      this.#refusals.set(name, { text: '' });
      this.#unfinished.set(connection, this.#refusals.get(name)!);
    }
    const response = this.#unfinished.get(connection);
    if (response !== undefined && response.text.length < MAX_RESPONSE_CHARACTERS)
      response.text += Buffer.from(bytes.subarray(0, MAX_RESPONSE_CHARACTERS)).toString();
  }

  notes(): string[] {
    const failed = this.#neverSuccessful();
    const isStuck = failed.length > 0 || this.#seen.operations.length === 0;
    const notes = [
      ...this.#connections.notes(),
      ...(isStuck ? this.#startups.flatMap((one) => this.#startupNotes(one)) : []),
      ...(isStuck ? this.#loginNotes() : []),
      ...failed.slice(0, MAX_OPERATIONS).flatMap((one) => this.#operationNotes(one)),
    ];
    return [...new Set(notes)];
  }

  /** Returns the first attempt of each operation that has never succeeded. */
  #neverSuccessful(): SeenOperation[] {
    const first = new Map<string, SeenOperation>();
    const successful = new Set<string>();
    for (const operation of this.#seen.operations) {
      const { name, outcome } = operation;
      if (!first.has(name)) first.set(name, operation);
      // The status of concurrent operations is unknown.
      const status = this.#seen.statusOf(operation) ?? (this.#refusals.has(name) ? 400 : 200);
      if (outcome === 'ok' && status < 400) successful.add(name);
    }
    return [...first.values()].filter(({ name }) => !successful.has(name));
  }

  #loginNotes(): string[] {
    return this.#world.members
      .filter(({ server }) => server !== null)
      .flatMap((host) => this.#printedBy(host, 0, Infinity).flatMap(loginAdvice));
  }

  #startupNotes({ host, serves, ready, failure }: Startup): string[] {
    if (serves || ready === false) return [];
    const entries = this.#printedBy(host, 0, Infinity).filter((entry) => entry !== failure);
    const errors = entries.filter(looksLikeError);
    return [
      ...(ready && failure === null
        ? [`${host.programName} listens on ${describePorts(host)}.`]
        : []),
      ...logNotes(host, errors.length > 0 ? errors : entries),
    ];
  }

  #operationNotes(operation: SeenOperation): string[] {
    const { name, began, ended, error } = operation;
    if (error?.endsWith(NOT_PLAIN_DATA)) {
      return [
        `"${name}" fails because its result is not plain data. Return the status or the body, and not the whole response.`,
      ];
    }
    const refusal = this.#refusals.get(name);
    const notes = refusal ? [`"${name}" is answered with ${responseExcerpt(refusal.text)}`] : [];
    if (refusal && (this.#seen.statusOf(operation) ?? 0) < 500) return notes;

    const logs = this.#world.members.flatMap((host) => {
      const during = this.#printedBy(host, began, ended ?? Infinity).filter(looksLikeError);
      if (during.length > 0 || host.server !== null || !refusal) return logNotes(host, during);
      // A service may have logged the cause once, when it started.
      return logNotes(host, this.#printedBy(host, 0, began).filter(looksLikeError));
    });
    return [...notes, ...logs];
  }

  /** The times are in ms. */
  #printedBy({ name }: Host, from: number, to: number): string[] {
    return this.#world.printed
      .filter(({ host, at }) => host === name && at / 1000 >= from && at / 1000 <= to)
      .map(({ line }) => line);
  }
}

/** Names the option that creates the user or database which PostgreSQL has missed. */
export function loginAdvice(entry: string): string[] {
  const [, kind, name] = /FATAL: +(role|database) "(.+)" does not exist/.exec(entry) ?? [];
  if (kind === undefined) return [];
  const option = kind === 'role' ? 'user' : 'database';
  return [`PostgreSQL has no ${option} ${name}. Create it: postgres({ ${option}: '${name}' }).`];
}

/** Shows the last entries. Those that differ only in times or counters are shown once. */
function logNotes({ programName }: Host, entries: readonly string[]): string[] {
  const excerpts = entries.map(logExcerpt).filter((text) => text !== '');
  const distinct = new Map(excerpts.map((text) => [text.replaceAll(/\d+/g, ''), text]));
  return [...distinct.values()]
    .slice(-MAX_LOG_ENTRIES)
    .map((text) => `${programName} printed: ${text}`);
}
