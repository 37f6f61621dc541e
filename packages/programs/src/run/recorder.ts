/**
 * Records a run of programs for explanations and reports, in the format used for protocols.
 * Machines are the members. HTTP requests, responses and other TCP data are the messages.
 */
import type { MemberView, Observer, RecordedMessage, Recording, RunResult } from 'seedraft/sim';
import { decodeChoices, type Flight, type Plan } from 'seedraft/sim';
import {
  EventNotes,
  FaultLog,
  headerOf,
  type Invocation,
  MessageLog,
  marksOf,
  ownPatch,
  recordEvents,
  StateLog,
  shown,
} from '#simulator';
import type { SeenOperation } from '../define.ts';
import type { Segment } from '../kernel/tcp.ts';
import type { Host } from './host.ts';
import type { ProgramsSystem } from './system.ts';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

const REQUEST = /^(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) (\S+) HTTP\/1\.[01]\r\n/;
const RESPONSE = /^HTTP\/1\.[01] (\d{3}) ?([^\r]*)\r\n/;
/** The number of printed lines shown in a machine's state. */
const LINES = 8;
const PREVIEW = 80;

/** A readable description of a segment. */
interface Summary {
  readonly type: string;
  readonly detail: string;
  /** The text that is searched for an operation's values. */
  readonly text: string;
}

class ProgramNotes extends EventNotes {
  readonly #operations = new Map<number, Mutable<Invocation>>();

  begin(seen: SeenOperation): void {
    const operation = invocationOf(seen, this.moment.now);
    this.#operations.set(seen.id, operation);
    this.onInvoke(operation);
  }

  end({ id, outcome, output }: SeenOperation): void {
    const operation = this.#operations.get(id)!;
    operation.outcome = outcome === 'ok' ? 'ok' : 'info';
    operation.output = output;
    this.onComplete(operation);
  }

  print(host: Host, line: string): void {
    this.did({ type: 'note', member: host.name, line: `${host.name} prints: ${line}` });
  }

  started({ name }: Host): void {
    this.did({ type: 'start', member: name, line: `${name} starts` });
  }

  ended({ name }: Host): void {
    this.downs(name);
  }
}

function invocationOf(
  { id, client, name, input }: SeenOperation,
  now: number,
): Mutable<Invocation> {
  return {
    id,
    client,
    process: 0,
    f: name,
    readOnly: false,
    invokedAt: now,
    invoked: id,
    // Values are recognised in messages by the names of their fields.
    input: typeof input === 'object' ? input : { input },
    returned: Infinity,
    outcome: 'open',
    output: undefined,
  };
}

export class ProgramRecorder {
  readonly #plan: Plan;
  readonly #system: ProgramsSystem;
  readonly #nameOf: (endpoint: number) => string;
  readonly #notes: ProgramNotes;
  readonly #states: StateLog;
  readonly #faults: FaultLog;
  readonly #messages: MessageLog;
  /** The `detail` of a row in the message log is an index into this list. */
  readonly #summaries: Summary[] = [];
  /** The latest request on each connection, which the next response is described with. */
  readonly #requests = new Map<string, Summary>();
  readonly #lines = new Map<string, string[]>();

  constructor(plan: Plan, system: ProgramsSystem) {
    const { world } = system;
    this.#plan = plan;
    this.#system = system;
    this.#nameOf = (id) => world.members[id - 1]?.name ?? `#${id}`;

    const moment = {
      get event() {
        return world.choices.events - 1;
      },
      get now() {
        return world.now;
      },
    };
    this.#notes = new ProgramNotes(moment);
    this.#states = new StateLog(moment);
    this.#faults = new FaultLog(moment, false);

    const contents = {
      types: ['Segment'],
      member: () => ({ detail: String(this.#summaries.length - 1), facts: {} }),
      client: () => ({ detail: '', facts: {} }),
    };
    this.#messages = new MessageLog(moment, contents, this.#nameOf);
  }

  observers(): readonly Observer[] {
    const { world, seen } = this.#system;
    const notes = this.#notes;

    world.network.trace = {
      onSend: (flight, arrival) => {
        this.#describe(flight);
        this.#messages.onSend(flight, arrival);
      },
      onLost: (flight, reason) => {
        this.#describe(flight);
        this.#messages.onLost(flight, reason);
      },
    };

    world.earlyObserver = {
      onStart: (host) => {
        notes.started(host);
        this.#faults.onBoot(host as unknown as MemberView);
        this.#states.note(host.name, { status: 'up' });
      },
      onEnd: (host) => {
        notes.ended(host);
        this.#faults.onCrash(host as unknown as MemberView);
        this.#states.note(host.name, { status: 'down' });
      },
      onPrint: (host, line) => {
        notes.print(host, line);
        const lines = [...(this.#lines.get(host.name) ?? []), line].slice(-LINES);
        this.#lines.set(host.name, lines);
        this.#show(host.name);
      },
    };

    seen.earlyObserver = {
      onInvoke: (operation) => notes.begin(operation),
      onComplete: (operation) => notes.end(operation),
    };
    return [notes, this.#faults];
  }

  /** Records a machine's exposed values and its latest printed lines. */
  #show(name: string): void {
    const exposed = Object.entries(this.#system.seen.exposed[name] ?? {});
    const fields = Object.fromEntries([
      ...exposed.map(([key, value]) => [key, shown(value)]),
      ...(this.#lines.get(name) ?? []).map((line, index) => [`log ${index + 1}`, line]),
    ]);
    const own = ownPatch(this.#states.known(name).own, { fields, records: {} });
    if (own !== null) this.#states.note(name, { own });
  }

  #describe(flight: Flight): void {
    const { from, to } = flight.link!;
    const segment = flight.message as Segment;
    const connection = `${Math.min(from, to)} ${Math.max(from, to)} ${segment.connection}`;
    const summary = summarize(segment, this.#requests.get(connection));
    if (REQUEST.test(summary.text)) this.#requests.set(connection, summary);
    this.#summaries.push(summary);
  }

  recording(result: RunResult): Recording {
    const { rows } = this.#messages;
    for (const row of rows) {
      const { type, detail } = this.#summaries[Number(row.detail)]!;
      Object.assign(row, { type, summary: row.detail, detail });
    }

    const choices = decodeChoices(result.choices ?? new Int32Array(0));
    const events = recordEvents(choices, this.#messages, this.#notes, this.#nameOf);
    const operations = this.#notes.operations([]);
    const messages = [...new Set(rows.map(({ type }) => type))];
    const { members } = this.#system.world;
    const protocol = { name: 'programs', messages };
    const header = headerOf(this.#plan, result, operations, this.#notes, { members, protocol });

    const { values = [] } = header.about;
    const marks = new Set(operations.flatMap(({ input }) => marksOf(input)));
    const relevant = [...marks].filter((mark) =>
      values.some((value) => mark.endsWith(`=${value}`)),
    );
    return {
      header: { ...header, clients: 0 },
      events,
      messages: rows.map((row) => this.#marked(row, relevant)),
      states: this.#states.changes,
      faults: this.#faults.bars,
      operations,
    };
  }

  #marked(row: RecordedMessage & { summary?: string }, marks: readonly string[]): RecordedMessage {
    const { summary, ...message } = row;
    const { text } = this.#summaries[Number(summary)]!;
    const plain = ` ${text.replace(/[^\w-]+/g, ' ')} `;
    const found = marks.filter((mark) => plain.includes(` ${mark.slice(mark.indexOf('=') + 1)} `));
    return found.length === 0 ? message : { ...message, facts: { marks: found } };
  }
}

/** Describes a segment. `request` is the latest request on the same connection. */
function summarize({ kind, bytes, port }: Segment, request: Summary | undefined): Summary {
  if (kind === 'open') return { type: 'connect', detail: `to port ${port}`, text: '' };
  if (kind !== 'data' || bytes === null) return { type: kind, detail: '', text: '' };

  const text = Buffer.from(bytes.subarray(0, 4096)).toString('latin1');
  const body = preview(text.slice(text.indexOf('\r\n\r\n') + 4));
  const [, method, path] = REQUEST.exec(text) ?? [];
  if (method !== undefined) return { type: method, detail: `${path} ${body}`.trimEnd(), text };

  const [, code, reason] = RESPONSE.exec(text) ?? [];
  if (code === undefined) return { type: 'data', detail: preview(text), text };
  const asked = request === undefined ? '' : ` for ${request.type} ${request.detail}`;
  return {
    type: code,
    detail: `${reason}${asked}${body === '' ? '' : `: ${body}`}`,
    text: `${request?.text ?? ''} ${text}`,
  };
}

function preview(text: string): string {
  const line = text.replace(/[^\x20-\x7e]+/g, ' ').trim();
  return line.length <= PREVIEW ? line : `${line.slice(0, PREVIEW - 1)}…`;
}
