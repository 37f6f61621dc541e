/**
 * Bloom filters (Bloom, 1970): they report whether an element may have been added, or certainly was
 * not, with a chosen rate of false positives. Filters that grow consist of layers (Almeida et al.,
 * "Scalable Bloom Filters", 2007): each layer is twice as large as the one before and has half its
 * error, so that all together stay below the chosen rate.
 *
 * A layer for n elements has k = ceil(log2(1 / error)) hashes and 1.05 n k / ln 2 bits: with n
 * elements fewer than half of its bits are set, and the chance of a false positive is below 2^-k.
 * No logarithm is computed, so the filter is the same on every engine.
 *
 * Invariants: an added element is always found; no layer accepts more elements than its capacity.
 */
import { type Digest, decodeOrThrow, encode } from '../../../codec/src/index.ts';
import type { BloomOptions, KvElement } from '../contract/command.ts';
import type { KvBloomFacts } from '../contract/result.ts';
import { PAGE_BYTES, Pages, type PagesDraft } from '../storage/pages.ts';
import type { Content } from '../storage/table.ts';
import { hashOf } from './element.ts';
import { Refusal } from './refusal.ts';

/** Limit for the bits of one filter, all layers together. */
export const MAX_BLOOM_BYTES = 32 * 1024 * 1024;
/** 1.05 / ln 2. */
const BITS_PER_HASH = 1.515;

/** An error of 1e-9 needs 31 hashes, and each further layer within MAX_BLOOM_BYTES one more. */
export const MOST_BLOOM_HASHES = 52;

export const DEFAULT_BLOOM: BloomOptions = { capacity: 100, error: 0.01 };

/** One layer, with the parameters that follow from its capacity and error. */
interface Layer {
  readonly capacity: number;
  readonly hashes: number;
  readonly bits: number;
  /** Position of its first bit. */
  readonly offset: number;
  /** Number of elements that were new when they were added. */
  items: number;
  /** Number of bits that are 1. */
  set: number;
}

/**
 * A filter as it is stored: `bytes` is [capacity, error, fixed, [items, set, items, set, ...]], and
 * `pages` holds the bits of all layers.
 */
interface Filter {
  readonly options: BloomOptions;
  readonly layers: Layer[];
}

type Bits = Pick<Pages, 'get'>;

/** Creates an empty filter, or throws a Refusal (TOO_LARGE) if it would exceed 32 MiB. */
export function emptyBloom(options: BloomOptions): Content {
  const filter: Filter = { options, layers: [] };
  addLayer(filter, 'TOO_LARGE');
  return contentOf(filter, Pages.zeros(bytesOf(filter)));
}

/**
 * Adds elements, and returns for each whether it was new. Throws a Refusal (FULL), and changes
 * nothing, if one does not fit.
 */
export function addToBloom(
  content: Content,
  elements: readonly KvElement[],
): { readonly content: Content; readonly added: readonly boolean[] } {
  const filter = filterOf(content);
  const hashes = elements.map(hashOf);

  let draft = content.pages!.edit();
  const added: boolean[] = [];
  for (const hash of hashes) {
    const isNew = !filter.layers.some((layer) => contains(draft, layer, hash));
    added.push(isNew);
    if (!isNew) continue;
    if (isFull(filter.layers.at(-1)!)) {
      if (filter.options.fixed === true) throw full(filter);
      addLayer(filter, 'FULL');
      draft = draft.done().edit(bytesOf(filter));
    }
    const last = filter.layers.at(-1)!;
    last.items += 1;
    last.set += setBits(draft, last, hash);
  }
  return { content: added.includes(true) ? contentOf(filter, draft.done()) : content, added };
}

/** Returns for each element whether the filter may contain it. */
export function bloomHas(content: Content, elements: readonly KvElement[]): boolean[] {
  const { layers } = filterOf(content);
  return elements.map((element) => {
    const hash = hashOf(element);
    return layers.some((layer) => contains(content.pages!, layer, hash));
  });
}

/**
 * The bitwise union of filters that do not grow. It contains every element of each, and keeps the
 * chosen error rate. Throws a Refusal: MISMATCH if the filters have different parameters or may
 * grow (the union of two full layers is too full), FULL if the union has more elements than the
 * capacity.
 */
export function mergeBlooms(contents: readonly Content[]): Content {
  const [first, ...others] = contents as [Content, ...Content[]];
  const filter = filterOf(first);
  let pages = first.pages!;
  for (const other of others) pages = merge(filter, pages, other);
  return contentOf(filter, pages);
}

export function bloomFacts(content: Content): KvBloomFacts {
  const { options, layers } = filterOf(content);
  let right = 1;
  for (const { set, bits, hashes } of layers) right *= 1 - power(set / bits, hashes);
  return {
    status: 'bloom',
    options,
    capacity: layers.reduce((sum, { capacity }) => sum + capacity, 0),
    items: layers.reduce((sum, { items }) => sum + items, 0),
    layers: layers.length,
    bytes: content.pages!.length,
    error: 1 - right,
  };
}

// --- layers

/**
 * Appends a layer. In a growing filter the first layer has half the chosen error, and each later
 * one half the error of the one before.
 */
function addLayer({ options, layers }: Filter, code: 'TOO_LARGE' | 'FULL'): void {
  const last = layers.at(-1);
  const capacity = last === undefined ? options.capacity : 2 * last.capacity;
  const growing = options.fixed === true ? 0 : 1;
  const hashes = last === undefined ? hashesFor(options.error) + growing : last.hashes + 1;
  const bits = 64 * Math.ceil((capacity * hashes * BITS_PER_HASH) / 64);
  const offset = last === undefined ? 0 : last.offset + last.bits / 8;
  const bytes = offset + bits / 8;
  if (bytes > MAX_BLOOM_BYTES) {
    throw new Refusal(
      code,
      `this filter would need ${bytes} bytes, and may have ${MAX_BLOOM_BYTES}: ask for a smaller capacity or a larger error`,
    );
  }
  layers.push({ capacity, hashes, bits, offset, items: 0, set: 0 });
}

/** The smallest k with 2^-k <= error. */
function hashesFor(error: number): number {
  let hashes = 1;
  for (let chance = 0.5; chance > error; chance /= 2) hashes += 1;
  return hashes;
}

function isFull({ items, capacity }: Layer): boolean {
  return items >= capacity;
}

function bytesOf({ layers }: Filter): number {
  const last = layers.at(-1)!;
  return last.offset + last.bits / 8;
}

function full({ options }: Filter): Refusal {
  return new Refusal(
    'FULL',
    `the filter was reserved for ${options.capacity} elements and holds them: reserve a larger one, or one that grows`,
  );
}

function merge({ options, layers }: Filter, pages: Pages, other: Content): Pages {
  const theirs = filterOf(other);
  const isAlike =
    options.capacity === theirs.options.capacity && options.error === theirs.options.error;
  if (!isAlike || options.fixed !== true || theirs.options.fixed !== true) {
    throw new Refusal(
      'MISMATCH',
      'only filters that were reserved alike, and fixed, can be merged',
    );
  }

  const [mine, layer] = [layers[0]!, theirs.layers[0]!];
  const draft = pages.edit();
  mine.set += unite(draft, other.pages!);
  const items = unitedItems(mine, layer);
  if (items > mine.capacity) {
    throw new Refusal(
      'FULL',
      'together they hold more than they were reserved for, and would be wrong too often: reserve larger ones',
    );
  }
  mine.items = items;
  return draft.done();
}

/**
 * Upper estimate of the elements in a union, whose bits `mine` already holds. It follows from the
 * bits, since common elements must not count twice, or repeated merges would fill a filter. At
 * capacity half of the bits are set, and early elements set more new bits than late ones. So
 * elements / capacity is at most set bits / (bits / 2).
 */
function unitedItems(mine: Layer, other: Layer): number {
  const estimate = Math.ceil((2 * mine.set * mine.capacity) / mine.bits);
  return Math.max(mine.items, other.items, Math.min(mine.items + other.items, estimate));
}

/** Merges all bits of a filter with one layer, and returns how many were not set before. */
function unite(draft: PagesDraft, from: Pages): number {
  let more = 0;
  for (const [index, page] of from.filled()) {
    for (let inPage = 0; inPage < page.length; inPage += 1) {
      const at = index * PAGE_BYTES + inPage;
      const theirs = page[inPage]!;
      const added = theirs === 0 ? 0 : theirs & ~draft.get(at);
      if (added === 0) continue;
      draft.set(at, draft.get(at) | added);
      more += bitsIn(added);
    }
  }
  return more;
}

function bitsIn(byte: number): number {
  let count = 0;
  for (let rest = byte; rest !== 0; rest &= rest - 1) count += 1;
  return count;
}

// --- bits

/**
 * The bit of the i-th hash of an element. Two lanes give all hashes (Kirsch and Mitzenmacher,
 * 2006), scrambled so that layers and moduli do not correlate.
 */
function bitOf({ hi, lo }: Digest, i: number, bits: number): number {
  let x = (lo + Math.imul(i, hi | 1)) | 0;
  x = Math.imul(x ^ (x >>> 16), 0x21f0aaad);
  x = Math.imul(x ^ (x >>> 15), 0xd35a2d97 | 0);
  x ^= x >>> 15;
  return Math.floor(((x >>> 0) * bits) / 0x1_0000_0000);
}

function contains(from: Bits, { hashes, bits, offset }: Layer, hash: Digest): boolean {
  for (let i = 0; i < hashes; i += 1) {
    const bit = bitOf(hash, i, bits);
    if ((from.get(offset + (bit >>> 3)) & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}

/** Sets the bits of an element, and returns how many were not set before. */
function setBits(draft: PagesDraft, { hashes, bits, offset }: Layer, hash: Digest): number {
  let more = 0;
  for (let i = 0; i < hashes; i += 1) {
    const bit = bitOf(hash, i, bits);
    const at = offset + (bit >>> 3);
    const byte = draft.get(at);
    const mask = 1 << (bit & 7);
    if ((byte & mask) !== 0) continue;
    draft.set(at, byte | mask);
    more += 1;
  }
  return more;
}

function power(base: number, exponent: number): number {
  let product = 1;
  for (let i = 0; i < exponent; i += 1) product *= base;
  return product;
}

// --- bytes

function contentOf({ options, layers }: Filter, pages: Pages): Content {
  const counts = layers.flatMap(({ items, set }) => [items, set]);
  const bytes = encode([options.capacity, options.error, options.fixed === true, counts]);
  return { type: 'bloom', bytes, pages };
}

function filterOf({ bytes }: Content): Filter {
  const [capacity, error, fixed, counts] = decodeOrThrow(bytes) as [
    number,
    number,
    boolean,
    number[],
  ];
  const filter: Filter = { options: { capacity, error, fixed }, layers: [] };
  for (let i = 0; i < counts.length; i += 2) {
    addLayer(filter, 'FULL');
    const layer = filter.layers.at(-1)!;
    layer.items = counts[i]!;
    layer.set = counts[i + 1]!;
  }
  return filter;
}
