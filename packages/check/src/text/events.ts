/** Converts parsed nodes to events. A field that the check does not use never causes an error. */
import type { ClaimedOrder, HistoryEvent, Phase } from '../history.ts';
import type { HistoryError, HistoryErrorCode } from '../pairing.ts';
import { type Alias, aliasNamed, isAbsent } from './aliases.ts';
import { type Node, ParseError, type Place } from './node.ts';
import { plain, Spelling } from './plain.ts';
import { exactTime, type Time } from './time.ts';

export interface Events {
  readonly events: readonly HistoryEvent[];
  /** The position of each event in the text. */
  readonly places: readonly Place[];
  /** The time of each event: null if it is malformed, undefined if it is absent or null. */
  readonly times: readonly (Time | null | undefined)[];
  /** Number of events of processes that are not clients, by process. */
  readonly others: ReadonlyMap<string, number>;
  /** The aliases that some event has in place of the proper field, by name. */
  readonly aliases: ReadonlyMap<string, Alias>;
  readonly errors: readonly HistoryError[];
}

type Field = 'process' | 'type' | 'f' | 'value' | 'key' | 'witness' | 'time';
type Fields = { [F in Field]?: Node } & { twice?: Field };
type Event = { -readonly [F in keyof HistoryEvent]: HistoryEvent[F] };

interface Line {
  readonly place: Place;
  readonly time: Time | null | undefined;
  /** Set instead of `fields` if the event has simple values, so that its nodes can be freed. */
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

/** Call `add` for every node, then `end`. */
export class EventReader implements Events {
  readonly events: HistoryEvent[] = [];
  readonly places: Place[] = [];
  readonly times: (Time | null | undefined)[] = [];
  readonly others = new Map<string, number>();
  readonly aliases = new Map<string, Alias>();
  readonly errors: HistoryError[] = [];
  private readonly lines: Line[] = [];
  private readonly spelling = new Spelling(() => this.values());
  /** Numbers for clients that have names. */
  private readonly numbers = new Map<string, number>();
  private nextNumber = 0;
  private position = -1;
  private readonly isJson: boolean;
  private readonly accepted: Alias | undefined;

  /** An event that lacks a field takes it from the `accepted` alias. */
  constructor(isJson: boolean, accepted?: Alias) {
    this.isJson = isJson;
    this.accepted = accepted;
  }

  add(node: Node): void {
    const fields = node.kind === 'map' ? this.fieldsOf(node) : null;
    const time = isAbsent(fields?.time) ? undefined : exactTime(fields!.time!);
    const event = fields && simpleEvent(fields, this.isJson);
    this.lines.push({ place: node.place, time, event, fields: event === null ? fields : null });
  }

  private fieldsOf({ entries }: Node & { readonly kind: 'map' }): Fields {
    const fields: Fields = {};
    const found: [Alias, Node][] = [];
    for (const [key, node] of entries) {
      const name = (textOf(key) ?? '') as Field;
      if (FIELDS.has(name)) {
        if (fields[name] !== undefined && name !== 'time') fields.twice = name;
        fields[name] = node;
        continue;
      }
      const alias = aliasNamed(name);
      if (alias !== null && !isAbsent(node)) found.push([alias, node]);
    }
    for (const [alias, node] of found) {
      if (!isAbsent(fields[alias.field])) continue;
      this.aliases.set(alias.name, alias);
      if (alias.name === this.accepted?.name) fields[alias.field] = node;
    }
    return fields;
  }

  end(error: ParseError | null): Events {
    if (error !== null) {
      const { message, place } = error;
      this.errors.push({ code: 'SYNTAX', sentence: message, position: null, ...place });
      return this;
    }

    const nonClients = this.nonClients();
    for (const line of this.lines) {
      const process = line.fields?.process && processOf(line.fields.process);
      if (typeof process === 'string' && nonClients.has(process)) {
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
   * Finds the named processes that are not clients: those with only `info` events. Also sets the
   * first free process number.
   */
  private nonClients(): ReadonlySet<string> {
    const nonClients = new Set([NEMESIS]);
    const clients = new Set<string>();
    for (const { event, fields } of this.lines) {
      const process = event?.process ?? (fields?.process && processOf(fields.process));
      if (typeof process === 'number') this.nextNumber = Math.max(this.nextNumber, process + 1);
      else if (process !== undefined && process !== NEMESIS) {
        if (fields?.type && textOf(fields.type) === 'info') nonClients.add(process);
        else clients.add(process);
      }
    }
    for (const process of clients) nonClients.delete(process);
    return nonClients;
  }

  /** Builds an event. Returns null after recording an error. */
  private event({ fields, place }: Line): Event | null {
    const before = this.errors.length;
    if (fields === null) {
      this.refuse('NOT_A_HISTORY', 'expected an event (a map)', place);
      return null;
    }
    if (fields.twice !== undefined) {
      this.refuse('BAD_FIELD', `the event has the field ${fields.twice} twice`, place);
    }

    const event: Event = {
      ...this.process(fields, place),
      type: this.phase(fields, place),
      f: this.name(fields, 'f', place),
      value: this.value(fields.value),
      time: 0,
    };
    if (fields.key !== undefined) event.key = this.value(fields.key);
    if (fields.witness !== undefined) event.witness = this.claimedOrder(fields.witness);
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
    const number = this.numbers.get(process) ?? this.nextNumber + this.numbers.size;
    this.numbers.set(process, number);
    return { process: number, client: process };
  }

  private phase(fields: Fields, place: Place): Phase {
    const type = this.name(fields, 'type', place);
    if (PHASES.has(type)) return type as Phase;
    if (type !== '') {
      const message = `type ${JSON.stringify(type)} is not one of invoke, ok, fail, info`;
      this.refuse('UNKNOWN_TYPE', message, fields.type!.place);
    }
    return 'invoke';
  }

  private value(node: Node | undefined): unknown {
    if (node === undefined) return null;
    try {
      return plain(node, this.spelling);
    } catch (error) {
      if (!(error instanceof ParseError)) throw error;
      this.refuse('BAD_FIELD', error.message, error.place);
      return null;
    }
  }

  private claimedOrder(node: Node): ClaimedOrder {
    const { index, read } = (this.value(node) ?? {}) as ClaimedOrder;
    if (!Number.isSafeInteger(index) || typeof read !== 'boolean') {
      const message =
        'witness must be {index, read}, where index is an integer and read is true or false';
      this.refuse('BAD_FIELD', message, node.place);
    }
    return { index, read };
  }

  /** Reads a field that holds a name. Returns '' after recording an error. */
  private name(fields: Fields, field: 'type' | 'f', place: Place): string {
    const found = this.required(fields, field, place);
    if (found === undefined) return '';
    const text = textOf(found) ?? '';
    if (text === '') this.refuse('BAD_FIELD', `${field} must be a name`, found.place);
    return text;
  }

  private required(fields: Fields, field: Field, place: Place): Node | undefined {
    const found = fields[field];
    if (found === undefined)
      this.refuse('MISSING_FIELD', `the event lacks the field ${field}`, place);
    return found;
  }

  private refuse(code: HistoryErrorCode, message: string, place: Place): void {
    this.errors.push({ code, sentence: message, position: this.position, ...place });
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
 * Fast path for a literal, or a JSON object of literals, whose names need no Spelling. Returns
 * undefined for any other value, or one with a duplicate name.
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

/** Reads a process as a number or a name. Returns undefined if it is neither. */
function processOf(node: Node): number | string | undefined {
  if (node.kind === 'number' && /^-?\d+$/.test(node.text)) return node.text;
  if (node.kind === 'literal' && typeof node.value === 'number') {
    return Number.isSafeInteger(node.value) ? node.value : undefined;
  }
  const text = textOf(node);
  // Tables exported as JSON often have their numbers as strings.
  return text && /^\d{1,15}$/.test(text) ? Number(text) : text || undefined;
}

/** The text of a string, keyword or symbol. */
function textOf(node: Node): string | undefined {
  if (node.kind === 'keyword' || node.kind === 'symbol') return node.name;
  return node.kind === 'literal' && typeof node.value === 'string' ? node.value : undefined;
}
