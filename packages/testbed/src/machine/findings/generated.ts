/**
 * Finds where a printed test can read each id or code that a step has generated: in its result, in
 * an effect or in a row. A literal would be rejected as soon as the code draws its values
 * otherwise.
 */

import { isRecord } from '../../../../../sim/src/index.ts';
import { decodeAnswer, type Spec } from '../../../../machine/src/index.ts';
import type { Taken } from '../runner/steps.ts';
import { literalsOfDefinition } from '../search/literals.ts';
import { mapStep } from '../search/products.ts';
import { rowChanges } from '../tables/changes.ts';
import { member, quoted, sourceOf } from './source.ts';

const MIN_LENGTH = 4;
const MAX_DEPTH = 4;
const PLAIN_WORDS = /^[A-Z]?[a-z_ -]{0,15}$/;
/** A number may equal a later input by chance, so it counts only under such a name, or alone. */
const NAME_OF_CODE = /(code|token|pin|otp|secret|id|number|^)$/i;
const WORDS = /[\w-]+/g;

export interface Variable {
  readonly name: string;
  isUsed: boolean;
  /** Returns the expression that is read after the step. The result of the step has none. */
  readonly read?: () => string;
  /** A statement that must come before the step. */
  readonly preparation?: string;
}

export class GeneratedValues {
  /** The values of inputs and of the source are not generated, and have null here. */
  readonly #origins = new Map<unknown, { variable: Variable; path: string } | null>();

  constructor(spec: Spec) {
    const { strings, numbers } = literalsOfDefinition(spec);
    for (const literal of [...strings, ...numbers]) this.#origins.set(literal, null);
  }

  /** Most paths use optional chaining, since a fix may make the earlier call return null. */
  readonly source = (value: unknown, mayBeMissing = true): string =>
    sourceOf(value, (leaf) => {
      const origin = this.#origins.get(leaf);
      if (!origin) return undefined;
      const { variable, path } = origin;
      variable.isUsed = true;
      return variable.name + (mayBeMissing ? path.replace(/^\.?(?=.)/, '?.') : path);
    });

  /** Returns the variables that can hold what this step has generated. Its result comes first. */
  add({ step, answer, emitted, transactions }: Taken, number: number): Variable[] {
    mapStep(step, (leaf) => {
      for (const one of [leaf, String(leaf).trim().toLowerCase()])
        if (!this.#origins.has(one)) this.#origins.set(one, null);
    });
    const variables: Variable[] = [];
    const declare = (kind: string, value: unknown, rest: Partial<Variable> = {}): void => {
      const { length } = variables.filter(({ name }) => name.startsWith(kind));
      variables.push({
        name: kind + number + (length > 0 ? `_${length + 1}` : ''),
        isUsed: false,
        ...rest,
      });
      this.#collect(variables.at(-1)!, value, '', 0);
    };
    declare('step', 'f' in step && answer && answer[1] === undefined ? decodeAnswer(answer) : null);
    for (const [at, { name, input }] of emitted.entries()) {
      const { length } = emitted.slice(at).filter((one) => one.name === name);
      declare('effect', input, {
        read: () => `app.effects(${quoted(name)}).at(-${length})?.input`,
      });
    }
    const inserted: string[] = [];
    for (const { table, key, before, after } of rowChanges(
      transactions.flatMap((one) => one.written),
    )) {
      if (table === null) {
        for (const [field, value] of Object.entries(after ?? {}))
          if (typeof value !== 'number')
            declare('field', value, { read: () => `app.read((state) => state${member(field)})` });
        continue;
      }
      const rows = `state${member(table)}`;
      if (before === undefined) {
        const [old, keys] = [
          `oldKeys${number}_${inserted.length + 1}`,
          `app.read((state) => [...${rows}.keys()])`,
        ];
        const { length } = inserted.filter((one) => one === table);
        inserted.push(table);
        declare('key', key, {
          preparation: `const ${old} = ${keys}.map(String);`,
          read: () => `${keys}.filter((key) => !${old}.includes(String(key)))[${length}]`,
        });
      }
      // The key must not be read from its own row.
      for (const part of [key].flat()) if (!this.#origins.has(part)) this.#origins.set(part, null);
      declare('row', after, {
        read: () => `app.read((state) => ${rows}.get(${this.source(key, false)}))`,
      });
    }
    return variables;
  }

  #collect(variable: Variable, value: unknown, path: string, depth: number): void {
    if (depth > MAX_DEPTH || this.#origins.has(value)) return;
    const inner = (one: unknown, step: string): void =>
      this.#collect(variable, one, path + step, depth + 1);
    if (Array.isArray(value)) for (const [at, one] of value.entries()) inner(one, `[${at}]`);
    else if (isRecord(value))
      for (const [key, one] of Object.entries(value)) inner(one, member(key));
    else if (mayBeGenerated(value, path)) {
      this.#origins.set(value, { variable, path });
      // A mail has its code in a sentence or a link.
      for (const [at, word] of (typeof value === 'string' && /[ /]/.test(value)
        ? (value.match(WORDS) ?? [])
        : []
      ).entries())
        inner(word, `.match(${WORDS})?.[${at}]`);
    }
  }
}

function mayBeGenerated(value: unknown, path: string): boolean {
  if (typeof value === 'string') return value.length >= MIN_LENGTH && !PLAIN_WORDS.test(value);
  return Number.isInteger(value) && String(value).length >= MIN_LENGTH && NAME_OF_CODE.test(path);
}
