/**
 * Compiles a model to small integers. Equal states share an id, operations with the same f, input
 * and output share a class, and each transition (state, class) is computed once. The search works
 * only on these integers.
 */
import { canonical } from '../canonical.ts';
import type { Model, Operation } from '../history.ts';
import { expectedOutput } from '../verdict.ts';

/** The result of `next` for a transition that the model forbids. */
export const IMPOSSIBLE = -1;

/**
 * How many more characters the keys of new states may have. Steps do not bound memory: one step can
 * create a state for every crashed operation, and a model's states may be of any size.
 */
export interface Room {
  left: number;
}

/** Thrown by `next` when the room is used up. */
export class OutOfRoom extends Error {}

/** What a state costs beside its key, in characters. */
const STATE_OVERHEAD = 64;

const EMPTY = -1;
const STRIDE = 3;

export class Automaton<S = unknown> {
  readonly model: Model<S>;
  readonly initial: number;
  room: Room = { left: Infinity };
  private readonly states: S[] = [];
  private readonly keys: string[] = [];
  private readonly stateIds = new Map<string, number>();
  private readonly classIds = new Map<string, number>();
  private readonly representatives: Operation[] = [];
  /** Open-addressed table of (state, class, successor). A free cell has the state EMPTY. */
  private cells = new Int32Array(64 * STRIDE).fill(EMPTY);
  private mask = 63;
  private cached = 0;

  constructor(model: Model<S>, partition: string | null) {
    this.model = model;
    this.initial = this.stateId(model.initial(partition));
  }

  /** Formats a state for display. */
  show(state: number): string {
    return this.model.show?.(this.states[state]!) ?? this.keys[state]!;
  }

  /** The output that the model gives for the operation in a state, or undefined. */
  expected(state: number, operation: Operation): unknown {
    return expectedOutput(this.model, this.states[state]!, operation);
  }

  /** The class of an operation as the model sees it. */
  classOf(operation: Operation): number {
    const { f, input, output } = operation;
    const name = `${f} ${canonical(input)} ${canonical(output)}`;
    let id = this.classIds.get(name);
    if (id === undefined) {
      id = this.representatives.length;
      this.classIds.set(name, id);
      this.representatives.push(operation);
    }
    return id;
  }

  isReadOnly(kind: number): boolean {
    return this.model.isReadOnly(this.representatives[kind]!);
  }

  isBlind(kind: number): boolean {
    return this.model.isBlind?.(this.representatives[kind]!) ?? false;
  }

  /** The state after an operation of this class, or IMPOSSIBLE. */
  next(state: number, kind: number): number {
    let cell = hash(state, kind) & this.mask;
    for (;;) {
      const at = cell * STRIDE;
      if (this.cells[at] === state && this.cells[at + 1] === kind) return this.cells[at + 2]!;
      if (this.cells[at] === EMPTY) break;
      cell = (cell + 1) & this.mask;
    }

    const before = this.states[state]!;
    const after = this.model.step(before, this.representatives[kind]!);
    const successor = after === null ? IMPOSSIBLE : after === before ? state : this.stateId(after);
    if (this.cached * 2 > this.mask) this.grow();
    this.insert(state, kind, successor);
    this.cached += 1;
    return successor;
  }

  /** Whether a transition is possible. Unlike `next` it caches nothing, for one-off queries. */
  allows(state: number, kind: number): boolean {
    return this.model.step(this.states[state]!, this.representatives[kind]!) !== null;
  }

  private stateId(state: S): number {
    const key = this.model.key(state);
    let id = this.stateIds.get(key);
    if (id === undefined) {
      this.room.left -= key.length + STATE_OVERHEAD;
      if (this.room.left < 0) throw new OutOfRoom();
      id = this.states.length;
      this.stateIds.set(key, id);
      this.states.push(state);
      this.keys.push(key);
    }
    return id;
  }

  private insert(state: number, kind: number, successor: number): void {
    let cell = hash(state, kind) & this.mask;
    while (this.cells[cell * STRIDE] !== EMPTY) cell = (cell + 1) & this.mask;
    this.cells[cell * STRIDE] = state;
    this.cells[cell * STRIDE + 1] = kind;
    this.cells[cell * STRIDE + 2] = successor;
  }

  private grow(): void {
    const old = this.cells;
    this.mask = this.mask * 2 + 1;
    this.cells = new Int32Array((this.mask + 1) * STRIDE).fill(EMPTY);
    for (let at = 0; at < old.length; at += STRIDE) {
      if (old[at] !== EMPTY) this.insert(old[at]!, old[at + 1]!, old[at + 2]!);
    }
  }
}

function hash(state: number, kind: number): number {
  const mixed = Math.imul(state, 0x9e3779b1) ^ Math.imul(kind, 0x85ebca77);
  return mixed ^ (mixed >>> 15);
}
