/** Nodes to events. A field that is not judged never refuses an event. */
import type { ClaimedOrder, HistoryEvent, Phase } from '../history.ts';
import type { HistoryError, HistoryErrorCode } from '../pairing.ts';
import { type Node, type Place, SyntaxFault } from './node.ts';
import { plain, Spelling } from './plain.ts';
import { exactTime, type Time } from './time.ts';

export interface Events {
  readonly events: readonly HistoryEvent[];
  /** Where each event stood. */
  readonly places: readonly Place[];
  /** Null: not understood. Undefined: the event has none. */
  readonly times: readonly (Time | null | undefined)[];
  /** How many events no client produced, by process. */
  readonly others: ReadonlyMap<string, number>;
  readonly errors: readonly HistoryError[];
}

type Field = 'process' | 'type' | 'f' | 'value' | 'key' | 'witness' | 'time';
type Fields = { [F in Field]?: Node } & { twice?: Field };
type Event = { -readonly [F in keyof HistoryEvent]: HistoryEvent[F] };

interface Line {
  readonly place: Place;
  readonly time: Time | null | undefined;
  /** Of an event with simple values, whose nodes need not be kept. */
  readonly event: Event | null;
  readonly fields: Fields | null;
}

const FIELDS: ReadonlySet<string> = new Set<Field>([
  'process',
  'type',
  'f',
  'value',
  'key',
  'witness',
  'time',
]);
const PHASES: ReadonlySet<unknown> = new Set<Phase>(['invoke', 'ok', 'fail', 'info']);

/** Jepsen's process that injects faults. */
const NEMESIS = 'nemesis';

/** `add` every node, then `end`. */
export class EventReader implements Events {
  readonly events: HistoryEvent[] = [];
  readonly places: Place[] = [];
  readonly times: (Time | null | undefined)[] = [];
  readonly others = new Map<string, number>();
  readonly errors: HistoryError[] = [];
  private readonly lines: Line[] = [];
  private readonly spelling = new Spelling(() => this.values());
  /** Numbers for clients that have names. */
  private readonly numbers = new Map<string, number>();
  private free = 0;
  private position = -1;
  private readonly isJson: boolean;

  constructor(isJson: boolean) {
    this.isJson = isJson;
  }

  add(node: Node): void {
    const fields = node.kind === 'map' ? fieldsOf(node) : null;
    const time = fields?.time && exactTime(fields.time);
    const event = fields && simpleEvent(fields, this.isJson);
    this.lines.push({ place: node.place, time, event, fields: event === null ? fields : null });
  }

  end(fault: SyntaxFault | null): Events {
    if (fault !== null) {
      const { message: sentence, place } = fault;
      this.errors.push({ code: 'SYNTAX', sentence, position: null, ...place });
      return this;
    }
    const idle = this.idle();
    for (const line of this.lines) {
      const process = line.fields?.process && processOf(line.fields.process);
      if (typeof process === 'string' && idle.has(process)) {
        this.others.set(process, (this.others.get(process) ?? 0) + 1);
        continue;
      }
      this.position += 1;
      const event = line.event ?? this.event(line);
      if (event === null) continue;
      event.time = line.time ? Number(line.time.value) : this.events.length;
      this.events.push(event);
      this.places.push(line.place);
      this.times.push(line.time);
    }
    return this;
  }

  /**
   * Names of processes that are no clients: they have nothing but `info` events. Finds the first
   * free number, too.
   */
  private idle(): ReadonlySet<string> {
    const idle = new Set([NEMESIS]);
    const busy = new Set<string>();
    for (const { event, fields } of this.lines) {
      const process = event?.process ?? (fields?.process && processOf(fields.process));
      if (typeof process === 'number') this.free = Math.max(this.free, process + 1);
      else if (process !== undefined && process !== NEMESIS) {
        if (fields?.type && textOf(fields.type) === 'info') idle.add(process);
        else busy.add(process);
      }
    }
    for (const process of busy) idle.delete(process);
    return idle;
  }

  /** Null after a complaint. */
  private event({ fields, place }: Line): Event | null {
    const before = this.errors.length;
    if (fields === null) {
      this.refuse('NOT_A_HISTORY', 'expected an event (a map)', place);
      return null;
    }
    if (fields.twice !== undefined) {
      this.refuse('BAD_FIELD', `the event has ${fields.twice} twice`, place);
    }
    const event: Event = {
      ...this.process(fields, place),
      type: this.phase(fields, place),
      f: this.name(fields, 'f', place),
      value: this.value(fields.value),
      time: 0,
    };
    if (fields.key !== undefined) event.key = this.value(fields.key);
    if (fields.witness !== undefined) event.witness = this.witness(fields.witness);
    return this.errors.length > before ? null : event;
  }

  private process(fields: Fields, place: Place): Pick<HistoryEvent, 'process' | 'client'> {
    const node = this.required(fields, 'process', place);
    if (node === undefined) return { process: 0 };
    const process = processOf(node);
    if (typeof process === 'number') return { process };
    if (process === undefined) {
      this.refuse('BAD_FIELD', 'process must be an integer or a name', node.place);
      return { process: 0 };
    }
    const number = this.numbers.get(process) ?? this.free + this.numbers.size;
    this.numbers.set(process, number);
    return { process: number, client: process };
  }

  private phase(fields: Fields, place: Place): Phase {
    const type = this.name(fields, 'type', place);
    if (PHASES.has(type)) return type as Phase;
    if (type !== '') {
      const sentence = `type ${JSON.stringify(type)} is none of invoke, ok, fail, info`;
      this.refuse('UNKNOWN_TYPE', sentence, fields.type!.place);
    }
    return 'invoke';
  }

  private value(node: Node | undefined): unknown {
    if (node === undefined) return null;
    try {
      return plain(node, this.spelling);
    } catch (fault) {
      if (!(fault instanceof SyntaxFault)) throw fault;
      this.refuse('BAD_FIELD', fault.message, fault.place);
      return null;
    }
  }

  private witness(node: Node): ClaimedOrder {
    const { index, read } = (this.value(node) ?? {}) as ClaimedOrder;
    if (!Number.isSafeInteger(index) || typeof read !== 'boolean') {
      const sentence = 'witness must be {index, read}: an integer, and true or false';
      this.refuse('BAD_FIELD', sentence, node.place);
    }
    return { index, read };
  }

  /** '' after a complaint. */
  private name(fields: Fields, field: 'type' | 'f', place: Place): string {
    const found = this.required(fields, field, place);
    if (found === undefined) return '';
    const text = textOf(found) ?? '';
    if (text === '') this.refuse('BAD_FIELD', `${field} must be a name`, found.place);
    return text;
  }

  private required(fields: Fields, field: Field, place: Place): Node | undefined {
    const found = fields[field];
    if (found === undefined) this.refuse('MISSING_FIELD', `the event lacks ${field}`, place);
    return found;
  }

  private refuse(code: HistoryErrorCode, sentence: string, place: Place): void {
    this.errors.push({ code, sentence, position: this.position, ...place });
  }

  private *values(): Iterable<Node> {
    for (const { event, fields, place } of this.lines) {
      for (const value of isObject(event?.value) ? Object.values(event.value) : [event?.value]) {
        if (typeof value === 'string') yield { kind: 'literal', value, place };
      }
      if (fields?.value) yield fields.value;
      if (fields?.key) yield fields.key;
    }
  }
}

function fieldsOf({ entries }: Node & { readonly kind: 'map' }): Fields {
  const fields: Fields = {};
  for (const [key, node] of entries) {
    const name = textOf(key) as Field;
    if (!FIELDS.has(name)) continue;
    if (fields[name] !== undefined && name !== 'time') fields.twice = name;
    fields[name] = node;
  }
  return fields;
}

function simpleEvent(
  { process, type, f, value, key, witness, twice }: Fields,
  isJson: boolean,
): Event | null {
  if (process?.kind !== 'literal' || key || witness || twice) return null;
  const simple = value && simpleValue(value, isJson);
  if (value !== undefined && simple === undefined) return null;
  const phase = type && textOf(type);
  const name = f && textOf(f);
  if (!Number.isSafeInteger(process.value) || !PHASES.has(phase) || !name) return null;
  return {
    process: process.value as number,
    type: phase as Phase,
    f: name,
    value: simple ?? null,
    time: 0,
  };
}

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;

/**
 * Of a literal, or of a JSON object that holds only such; its names need no spelling. Undefined:
 * the value is another one, or has a name twice.
 */
function simpleValue(node: Node, isJson: boolean): unknown {
  if (node.kind === 'literal') return node.value;
  if (node.kind !== 'map' || !isJson) return undefined;
  const value: Record<string, unknown> = {};
  for (const [key, member] of node.entries) {
    if (key.kind !== 'literal' || member.kind !== 'literal') return undefined;
    const name = String(key.value);
    if (name === '__proto__' || Object.hasOwn(value, name)) return undefined;
    value[name] = member.value;
  }
  return value;
}

/** A number, or a name; undefined if it is neither. */
function processOf(node: Node): number | string | undefined {
  if (node.kind === 'number' && /^-?\d+$/.test(node.text)) return node.text;
  if (node.kind === 'literal' && typeof node.value === 'number') {
    return Number.isSafeInteger(node.value) ? node.value : undefined;
  }
  const text = textOf(node);
  // A table turned into JSON has its numbers as texts.
  return text && /^\d{1,15}$/.test(text) ? Number(text) : text || undefined;
}

/** Of a text, keyword or symbol. */
function textOf(node: Node): string | undefined {
  if (node.kind === 'keyword' || node.kind === 'symbol') return node.name;
  return node.kind === 'literal' && typeof node.value === 'string' ? node.value : undefined;
}
