/** Estimates the size of a state without encoding it. */
import { isDate, isMap, isSet } from '../../../codec/src/index.ts';

export interface Size {
  /** About the length of its encoding. */
  readonly bytes: number;
  /** About what it takes of V8's heap while a snapshot is taken. */
  readonly heapBytes: number;
  /** What the estimate cost, in values visited. */
  readonly steps: number;
}

/** Sizes in V8 without pointer compression. Tables and arrays are half empty after they grew. */
const HEAP = {
  /** With its entry in the encoder's table of visited objects. */
  object: 24 + 56,
  property: 8,
  /** Beyond this many keys an object is a hash table, and its keys are strings of their own. */
  fastProperties: 16,
  array: 32,
  element: 12,
  table: 160,
  entry: 48,
  typedArray: 200,
  date: 80,
  string: 24,
  boxedNumber: 16,
} as const;

/** Takes any value: one that cannot be stored must not stop the member that measures it. */
export function sizeOf(state: object): Size {
  let bytes = 0;
  let heapBytes = 0;
  let steps = 0;
  const visited = new Set<object>([state]);

  function add(value: unknown): void {
    steps += 1;
    if (typeof value === 'string') {
      const length = value.length < 8 ? value.length : Buffer.byteLength(value);
      bytes += 1 + length;
      heapBytes += HEAP.string + (length === value.length ? length : 2 * value.length);
      steps += length >> 8;
    } else if (typeof value === 'number') {
      const isSmall = (value | 0) === value;
      bytes += isSmall ? (value >>> 0 < 24 ? 1 : value >>> 0 < 0x1_0000 ? 3 : 5) : 9;
      heapBytes += isSmall ? 0 : HEAP.boxedNumber;
    } else if (typeof value === 'bigint') {
      const length = Math.max(8, value.toString(16).length >> 1);
      bytes += 1 + length;
      heapBytes += HEAP.boxedNumber + length;
    } else if (typeof value === 'object' && value !== null) {
      bytes += visited.has(value) ? 5 : 1;
      visited.add(value);
    } else bytes += 1;
  }

  function addRecord(record: object): void {
    const keys = Object.keys(record);
    const isTable = keys.length > HEAP.fastProperties;
    heapBytes += keys.length * (isTable ? HEAP.entry : HEAP.property);
    for (const key of keys) {
      if (isTable) add(key);
      else bytes += 1 + key.length;
      add(record[key as never]);
    }
  }

  // The iterator of a set also yields what is added meanwhile, so this needs no recursion.
  for (const object of visited) {
    heapBytes += HEAP.object;
    if (Array.isArray(object)) {
      heapBytes += HEAP.array + object.length * HEAP.element;
      object.forEach(add);
    } else if (isMap(object) || isSet(object)) {
      bytes += 3;
      heapBytes += HEAP.table + object.size * HEAP.entry;
      if (isMap(object)) for (const key of object.keys()) add(key);
      for (const value of object.values()) add(value);
    } else if (ArrayBuffer.isView(object)) {
      bytes += 4 + object.byteLength;
      heapBytes += HEAP.typedArray;
    } else if (isDate(object)) {
      bytes += 9;
      heapBytes += HEAP.date;
    } else addRecord(object);
  }
  return { bytes, heapBytes, steps };
}
