/**
 * Repairs states that 0.3.0 wrote with more than 65,536 shared objects. Its references kept only
 * the low 16 bits of their ids, so each can mean several objects. It is repaired if only one of
 * them precedes it, or if it belongs to a run of references to consecutive objects that is longer
 * than 65,536 and fits in only one place: a second index, in the order of the first.
 */
import { REFERENCE_TAG, SHARED_TAG } from './tags.ts';

const WRAP = 0x1_0000;
/** The heads of a tag below 256, and of integers of 16 and 32 bits. */
const TAG_8 = 0xd8;
const UINT_16 = 0x19;
const UINT_32 = 0x1a;
/** A shared object and a reference to it take at least this much. */
const MIN_BYTES = 8;

export class AmbiguousReferences extends Error {
  override readonly name = 'AmbiguousReferences';

  constructor(shared: number) {
    super(
      `version 0.3.0 wrote it with ${shared} shared objects and references of 16 bits, which no longer tell them apart. ` +
        'Read the data by queries from a member that has neither restarted nor received a snapshot since it had 65,536 of them, and write it into a new cluster; or restore an earlier backup',
    );
  }
}

interface Reference {
  /** The position of the id's head. */
  readonly at: number;
  /** The number of shared objects that begin before it. */
  readonly defined: number;
  id: number;
}

/** Returns the same bytes, unless they have wrapped ids. Throws AmbiguousReferences. */
export function unwrapReferences(bytes: Uint8Array): Uint8Array {
  const found = bytes.byteLength > WRAP * MIN_BYTES ? narrowReferences(bytes) : null;
  if (found === null || found.shared <= WRAP) return bytes;

  const { references, shared } = found;
  for (let first = 0; first < references.length;) {
    let end = first + 1;
    while (references[end]?.id === (references[end - 1]!.id + 1) % WRAP) end += 1;
    if (!resolve(references.slice(first, end))) throw new AmbiguousReferences(shared);
    first = end;
  }
  // An object is marked as shared only if something refers to it.
  const referred = new Set(references.map(({ id }) => id));
  if (referred.size !== shared) throw new AmbiguousReferences(shared);
  return widened(bytes, references);
}

/** Gives a run of consecutive references their whole ids. Returns false if they are ambiguous. */
function resolve(run: readonly Reference[]): boolean {
  if (run.every(({ id, defined }) => id + WRAP >= defined)) return true;
  const fits = (start: number): boolean => run.every(({ defined }, n) => start + n < defined);
  const start = run[0]!.id;
  if (run.length <= WRAP || !fits(start) || fits(start + WRAP)) return false;
  for (const [n, reference] of run.entries()) reference.id = start + n;
  return true;
}

/** Returns null at the first reference of another width than 16 bits, which 0.3.0 never wrote. */
function narrowReferences(bytes: Uint8Array): { references: Reference[]; shared: number } | null {
  const references: Reference[] = [];
  let shared = 0;
  for (let at = 0; at < bytes.byteLength;) {
    const head = bytes[at]!;
    const short = head & 31;
    const next = at + 1 + (short < 24 ? 0 : 1 << (short - 24));
    let argument = short < 24 ? short : 0;
    for (let byte = at + 1; byte < next; byte += 1) argument = argument * 256 + bytes[byte]!;

    if (head === TAG_8 && argument === SHARED_TAG) shared += 1;
    else if (head === TAG_8 && argument === REFERENCE_TAG) {
      if (bytes[next] !== UINT_16) return null;
      references.push({ at: next, defined: shared, id: bytes[next + 1]! * 256 + bytes[next + 2]! });
    }
    const isString = head >> 5 === 2 || head >> 5 === 3;
    at = isString ? next + argument : next;
  }
  return { references, shared };
}

function widened(bytes: Uint8Array, references: readonly Reference[]): Uint8Array {
  const wide = new Uint8Array(bytes.byteLength + 2 * references.length);
  const view = new DataView(wide.buffer);
  let from = 0;
  let shift = 0;
  for (const { at, id } of references) {
    wide.set(bytes.subarray(from, at), from + shift);
    wide[at + shift] = UINT_32;
    view.setUint32(at + shift + 1, id);
    from = at + 3;
    shift += 2;
  }
  wide.set(bytes.subarray(from), from + shift);
  return wide;
}
