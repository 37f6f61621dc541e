/**
 * Draws values for a JSON Schema. It follows the keywords that schema libraries write, and ignores
 * others, so the caller must validate each value.
 */

import { shown } from '../../../../../sim/src/index.ts';
import { type Branch, ITEM_LABEL, optionLabel } from './branches.ts';
import type { Dice, Domain } from './dice.ts';
import {
  INHERITED,
  MAX_LENGTH,
  type NumberConstraints,
  numberDomain,
  numberPool,
  oddStrings,
  type StringConstraints,
  stringDomain,
  stringPool,
} from './pools.ts';

export type Generate = (dice: Dice, depth: number) => unknown;

type Node = boolean | JsonSchema;

export interface JsonSchema extends NumberConstraints, StringConstraints {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly examples?: readonly unknown[];
  readonly anyOf?: readonly Node[];
  readonly oneOf?: readonly Node[];
  readonly allOf?: readonly Node[];
  readonly properties?: Readonly<Record<string, Node>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Node;
  readonly patternProperties?: Readonly<Record<string, Node>>;
  readonly propertyNames?: JsonSchema;
  readonly prefixItems?: readonly Node[];
  readonly items?: Node;
  readonly minItems?: number | undefined;
  readonly maxItems?: number | undefined;
  readonly uniqueItems?: boolean;
  /** This non-standard keyword marks a type that JSON lacks. It is an index into `generators`. */
  readonly generator?: number;
}

/** This is thrown when an attempt cannot produce a value. */
export class DeadEnd extends Error {}

/** From this depth on, lists are short, and only some lists and optional keys are filled. */
const SHALLOW = 4;
const MAX_DEPTH = 32;

const ANYTHING = ['a', 1, 'b', 2, null, true, [], [1, 'a'], {}, { a: 1 }];

const ODD_THINGS = INHERITED.flatMap((key) => [key, Object.fromEntries([[key, { a: 1 }]])]);

const anything: Generate = (dice, depth) => {
  if (dice.dive === 0) return dice.from<unknown>(ANYTHING, undefined, ODD_THINGS);
  const isList = dice.below(2) === 0;
  let value: unknown = 1;
  for (let level = depth; level < dice.dive; level += 1) value = isList ? [value] : { a: value };
  dice.dive = 0;
  return value;
};

export function generatorOf(root: JsonSchema, generators: readonly Generate[] = []): Generate {
  const compiled = new Map<Node, Generate>();

  // Parts are compiled at their first use, since a schema may refer to itself.
  const lazy = (node: Node): Generate => {
    let generate: Generate | undefined;
    return (dice, depth) => {
      if (dice.dive > 0 && depth >= dice.dive) [dice.dive, dice.dived] = [0, depth];
      if (dice.dive === 0 && depth > MAX_DEPTH + dice.dived) throw new DeadEnd();
      generate ??= compiled.get(node) ?? compiled.getOrInsert(node, compile(node));
      return generate(dice, depth);
    };
  };

  const compile = (node: Node): Generate => {
    if (typeof node === 'boolean') return node ? anything : fromPool([]);
    const { $ref, anyOf, oneOf, allOf, ...rest } = node;
    if (node.generator !== undefined) return generators[node.generator]!;
    if (node.examples?.length) return oneAmong(node.examples.map((value) => () => value));
    if ('const' in node) return () => node.const;
    if (node.enum !== undefined) return oneAmong(node.enum.map((value) => () => value));

    if ($ref !== undefined) {
      const target = lazy(resolve(root, $ref));
      return (dice, depth) => target(dice, depth + 1);
    }
    if (allOf !== undefined) {
      const parts = allOf.map((part) => (isReference(part) ? resolve(root, part.$ref) : part));
      return lazy(parts.reduce(merged, rest));
    }
    const types = typeof node.type === 'object' ? node.type.map((type) => ({ type })) : undefined;
    const options = anyOf ?? oneOf ?? types;
    if (options !== undefined) return unionOf(options, (one) => lazy(merged(rest, one)));
    return ofType(node, lazy);
  };

  return lazy(root);
}

function ofType(node: JsonSchema, lazy: (node: Node) => Generate): Generate {
  switch (node.type) {
    case 'null':
      return () => null;
    case 'boolean':
      return (dice) => dice.below(2) === 1;
    case 'integer':
    case 'number':
      return fromPool(
        numberPool(node, node.type === 'integer'),
        numberDomain(node, node.type === 'integer'),
      );
    case 'string':
      return fromPool(stringPool(node), stringDomain(node), oddStrings(node));
    case 'array':
      return arrayOf(node, lazy);
    case 'object':
      return objectOf(node, lazy);
    default:
      return anything;
  }
}

export function fromPool(
  pool: readonly unknown[],
  domain?: Domain,
  odd?: readonly unknown[],
): Generate {
  return (dice) => {
    if (pool.length === 0 || domain === undefined) throw new DeadEnd();
    return dice.within(domain, pool, odd);
  };
}

function oneAmong(options: readonly Generate[]): Generate {
  if (options.length === 0) return fromPool([]);
  return (dice, depth) => {
    const first = dice.below(options.length);
    let value = options[first]!(dice, depth);
    // During a dive, further options are tried until one reaches the target depth.
    for (let next = 1; dice.dive > 0 && next < options.length; next += 1) {
      value = options[(first + next) % options.length]!(dice, depth);
    }
    return value;
  };
}

function unionOf(nodes: readonly Node[], lazy: (node: Node) => Generate): Generate {
  const options = nodes.map(lazy);
  const random = oneAmong(options);
  const possible = options.filter((_, at) => !isNever(nodes[at]!));
  return (dice, depth) => {
    const { branches } = dice;
    if (branches === null || possible.length === 0) return random(dice, depth);
    const at = branches.option(possible, dice.below(possible.length));
    return branches.within(optionLabel(at), possible[at], () => possible[at]!(dice, depth));
  };
}

/** Whether the schema is meant to refuse every value, as `z.never()` is. */
const isNever = (node: Node): boolean => node === false || (node !== true && 'not' in node);

/** Generates lists of random length. `at` returns the generator for each position. */
export function listOf(
  at: (position: number) => Generate,
  { minItems = 0, maxItems = Infinity }: Pick<JsonSchema, 'minItems' | 'maxItems'>,
  hasItems = true,
): (dice: Dice, depth: number) => unknown[] {
  const longest = maxItems <= 100 ? maxItems : minItems + 5;
  const lengths = [1, 2, 0, 3].map((more) => minItems + more).concat(longest, minItems);
  // If no item is valid, only lists of the least length are sent. So a further item is a branch.
  const further: Branch | null = minItems < maxItems && hasItems ? {} : null;
  return (dice, depth) => {
    if (minItems > MAX_LENGTH) throw new DeadEnd();
    const drawn = (): number => {
      if (depth < SHALLOW) return dice.length(lengths, minItems);
      return minItems < maxItems && dice.fillsDeepPart() ? minItems + 1 + dice.below(3) : minItems;
    };
    const { branches } = dice;
    let length = Math.min(dice.dive > 0 ? Math.max(1, minItems) : drawn(), maxItems);
    if (branches !== null && further !== null)
      length = minItems + branches.furtherItems(further, length - minItems);
    // The items of a long list stay small.
    const inner = depth + (length > 5 ? SHALLOW : 1);
    return Array.from({ length }, (_, position) => {
      const item = (): unknown => at(position)(dice, inner);
      const isFurther = branches !== null && further !== null && position >= minItems;
      return isFurther ? branches.within(ITEM_LABEL, further, item) : item();
    });
  };
}

function arrayOf(node: JsonSchema, lazy: (node: Node) => Generate): Generate {
  const { prefixItems = [], items = true, uniqueItems } = node;
  const { minItems = prefixItems.length, maxItems = items ? Infinity : prefixItems.length } = node;
  const list = listOf(
    (position) => lazy(prefixItems[position] ?? items),
    { minItems, maxItems },
    !isNever(prefixItems[minItems] ?? items),
  );
  if (uniqueItems !== true) return list;
  return (dice, depth) => [
    ...new Map(list(dice, depth).map((one) => [shown(one, Infinity), one])).values(),
  ];
}

function objectOf(node: JsonSchema, lazy: (node: Node) => Generate): Generate {
  const { properties = {}, required = [], additionalProperties: others, propertyNames } = node;
  const names = [...new Set([...Object.keys(properties), ...required])];

  const [pattern, value = others] = Object.entries(node.patternProperties ?? {})[0] ?? [];
  const key = lazy(merged({ type: 'string', ...(pattern && { pattern }) }, propertyNames ?? true));
  const entry: Generate = (dice, depth) => {
    const name = key(dice, depth);
    // zod skips this key with its value, so the entry would count as valid whatever it holds.
    const isSkipped = dice.branches !== null && name === '__proto__';
    return [isSkipped ? 'a' : name, lazy(value ?? true)(dice, depth)];
  };
  const isRecord = names.length === 0 && Boolean(value);
  const entries = listOf(() => entry, {}, !isNever(value ?? true));
  const optional = new Map<string, Branch>(
    names
      .filter((name) => !required.includes(name) && !isNever(properties[name]!))
      .map((name) => [name, {}]),
  );
  const fields = names.map((name) => ({
    name,
    isRequired: required.includes(name),
    generate: lazy(properties[name] ?? others ?? true),
  }));

  return (dice, depth) => {
    if (isRecord) return Object.fromEntries(entries(dice, depth) as [string, 0][]);
    const { branches } = dice;
    const present = fields.filter(({ name, isRequired }) => {
      if (isRequired || dice.dive > 0) return true;
      const isDrawn = depth < SHALLOW ? dice.below(2) === 1 : dice.fillsDeepPart();
      if (branches === null) return isDrawn;
      const branch = optional.get(name);
      return branch !== undefined && branches.hasKey(branch, name, isDrawn);
    });
    const object: Record<string, unknown> = {};
    for (const { name, generate } of present) {
      dice.field = name;
      const drawn =
        branches === null
          ? generate(dice, depth + 1)
          : branches.within(`.${name}`, optional.get(name), () => generate(dice, depth + 1));
      setField(object, name, drawn);
    }
    return object;
  };
}

/** Like an assignment, which is quicker than `Object.fromEntries`, but also for an inherited key. */
export function setField(object: Record<string, unknown>, key: string, value: unknown): void {
  if (key !== '__proto__') object[key] = value;
  else {
    const field = { value, writable: true, enumerable: true, configurable: true };
    Object.defineProperty(object, key, field);
  }
}

function isReference(node: Node): node is { readonly $ref: string } {
  return typeof node === 'object' && node.$ref !== undefined;
}

/** Follows a pointer such as `#/$defs/tree`. */
function resolve(root: JsonSchema, pointer: string): Node {
  const keys = pointer.split('/').slice(1);
  const target = keys.reduce<unknown>(
    (node, key) => (node as Record<string, unknown>)?.[key.replace('~1', '/').replace('~0', '~')],
    root,
  );
  return (target ?? false) as Node;
}

function merged(one: Node, other: Node): Node {
  if (typeof one === 'boolean') return one && other;
  if (typeof other === 'boolean') return other && one;
  return {
    ...one,
    ...other,
    properties: { ...one.properties, ...other.properties },
    required: [...(one.required ?? []), ...(other.required ?? [])],
  };
}
