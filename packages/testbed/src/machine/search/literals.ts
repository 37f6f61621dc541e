/** The strings and numbers in the user's source, such as a coupon's code or a page size. */
import type { Spec } from '../../../../machine/src/index.ts';
import { tokensOf } from '../../function-source.ts';

export interface Literals {
  readonly strings: readonly string[];
  readonly numbers: readonly number[];
}

const MAX_LENGTH = 64;
/** A string after one of these is a rejection code, an error or a module name, not an input. */
const NO_INPUT = /(reject\d*\)?\(|Error\(|from|import)\s*$/;

const sources = new WeakMap<Spec, () => readonly string[]>();
const known = new WeakMap<object, Literals>();

/** Lets the loader supply whole modules, since a function's source lacks its module's constants. */
export function setSource(spec: Spec, read: () => readonly string[]): void {
  sources.set(spec, read);
}

export function literalsOfDefinition(spec: Spec): Literals {
  return cached(spec, () => {
    const handlers = [spec.commands, spec.queries, spec.timers].flatMap((group) =>
      [...group.values()].map(({ run }) => run),
    );
    const functions = [
      ...handlers,
      spec.state,
      ...spec.invariants.values(),
      ...spec.migrations.values(),
    ];
    return [...functions.map(String), ...(sources.get(spec)?.() ?? [])];
  });
}

export const literalsOfFunction = (run: object): Literals => cached(run, () => [String(run)]);

function cached(key: object, read: () => readonly string[]): Literals {
  if (!known.has(key)) known.set(key, literalsIn(read()));
  return known.get(key)!;
}

/** The literals are sorted, so that moving code does not change a search. */
function literalsIn(texts: readonly string[]): Literals {
  const [strings, numbers] = [new Set<string>(), new Set<number>()];
  for (const text of texts) {
    for (const { type, value, start } of tokensOf(text)) {
      // Compilers add zeros of their own, as in `void 0`, and every pool has a zero anyway.
      if (type.label === 'num' && Number.isFinite(Number(value)) && value !== 0)
        numbers.add(Number(value));
      // The key of a constant object may be a code too, as in `{ HALF_PRICE: 50 }`.
      const isCode =
        type.label === 'name' && /^[A-Z\d_]{3,}:/.test(text.slice(start, start + MAX_LENGTH));
      if (type.label !== 'string' && type.label !== 'template' && !isCode) continue;
      const isInput = !NO_INPUT.test(text.slice(Math.max(0, start - 12), start));
      if (typeof value === 'string' && value.length <= MAX_LENGTH && isInput) strings.add(value);
    }
  }
  return { strings: [...strings].sort(), numbers: [...numbers].sort((one, other) => one - other) };
}
