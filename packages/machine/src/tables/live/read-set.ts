/**
 * Records the rows and ranges that a query reads, so that only a write to them reruns the query.
 */
import { firstFrom } from '../../../../basics/src/index.ts';
import {
  type Counted,
  countStep,
  type ListedRow,
  listRow,
  listStep,
  type NameRange,
  ownerOf,
  type RowView,
} from '../rows/layout.ts';

export interface ReadSet {
  readonly names: readonly string[];
  /** The ranges are sorted and disjoint, and contain none of `names`. */
  readonly ranges: readonly NameRange[];
}

export const NO_READS: ReadSet = { names: [], ranges: [] };

export const sizeOf = ({ names, ranges }: ReadSet): number => names.length + ranges.length;

export function isSameReadSet(one: ReadSet, other: ReadSet): boolean {
  return (
    one.names.length === other.names.length &&
    one.ranges.length === other.ranges.length &&
    one.names.every((name, at) => name === other.names[at]) &&
    one.ranges.every(
      ([from, before], at) => from === other.ranges[at]![0] && before === other.ranges[at]![1],
    )
  );
}

export class RecordingView implements RowView {
  readonly #view: RowView;
  readonly #names = new Set<string>();
  readonly #ranges: NameRange[] = [];
  readonly #cursors: { readonly passed: NameRange }[] = [];

  constructor(view: RowView) {
    this.#view = view;
  }

  get(name: string): Uint8Array | undefined {
    this.#names.add(name);
    return this.#view.get(name);
  }

  /** The recorded range ends at the row found, since rows beyond it cannot change the result. */
  seek(from: string, before: string, isReverse: boolean): string | undefined {
    const found = this.#view.seek(from, before, isReverse);
    if (found === undefined) this.#ranges.push([from, before]);
    else this.#ranges.push(isReverse ? [found, before] : [from, `${found}\0`]);
    return found;
  }

  countStep(from: string, before: string, wanted: number): Counted {
    const counted = countStep(this.#view, from, before, wanted);
    const start = this.#ranges.at(-1)?.[1] === from ? this.#ranges.pop()![0] : from;
    this.#ranges.push([start < from ? start : from, counted.next]);
    return counted;
  }

  /** It records nothing, since only the cursor knows how many of these rows are used. */
  listStep(from: string, before: string, isReverse: boolean, wanted: number): readonly ListedRow[] {
    return listStep(this.#view, from, before, isReverse, wanted);
  }

  listRow(name: string): ListedRow | undefined {
    this.#names.add(name);
    return listRow(this.#view, name);
  }

  onCursor(cursor: { readonly passed: NameRange }): void {
    this.#cursors.push(cursor);
  }

  /** A read set larger than `maxSize` is coarsened to ranges that span all reads of a table. */
  readSet(maxSize: number): ReadSet {
    const passed = this.#cursors.map((cursor) => cursor.passed);
    const ranges = merged([...this.#ranges, ...passed], (last, from) => from <= last[1]);
    const isCovered = (name: string): boolean => {
      const range = ranges[firstFrom(ranges.length, (at) => ranges[at]![1] <= name)];
      return range !== undefined && range[0] <= name;
    };
    const names = [...this.#names].filter((name) => !isCovered(name));
    if (names.length + ranges.length <= maxSize) return { names, ranges };

    const all = [...ranges, ...names.map((name): NameRange => [name, `${name}\0`])];
    const isSameTable = ([first]: NameRange, from: string): boolean =>
      first[0] === from[0] && ownerOf(first) === ownerOf(from) && ownerOf(from) !== '';
    return { names: [], ranges: merged(all, isSameTable) };
  }
}

function merged(
  ranges: readonly NameRange[],
  joins: (last: NameRange, from: string) => boolean,
): NameRange[] {
  const all: NameRange[] = [];
  const sorted = ranges
    .filter(([from, before]) => from < before)
    .sort(([one], [other]) => (one < other ? -1 : 1));
  for (const range of sorted) {
    const last = all.at(-1);
    if (last === undefined || !joins(last, range[0])) all.push(range);
    else if (range[1] > last[1]) all[all.length - 1] = [last[0], range[1]];
  }
  return all;
}
