/**
 * The products of a step are the values that it generates, such as ids. If the step is replayed in
 * another state, it generates different values under the same labels, so later steps can be updated
 * to use them.
 */
import {
  decodeAnswer,
  decodeKey,
  isBuiltInName,
  tableOfRow,
} from '../../../../machine/src/index.ts';
import type { RunnerStep, Taken } from '../runner/steps.ts';
import { decodeRow } from '../tables/changes.ts';
import { prefixOfName } from './known.ts';
import { type Leaf, mapLeaves, visitLeaves } from './leaves.ts';

export interface Product {
  readonly value: Leaf;
  /** The name of the table or field that holds the value. */
  readonly name: string;
  /** If the value is part of a new row's key, this is the name of that row. */
  readonly row?: string;
}

/** A shorter text in a row is seldom a generated token. */
const MIN_TOKEN = 6;
const MAX_ROWS = 16;

const known = new WeakMap<Taken, ReadonlyMap<string, Product>>();

/** The step must have ended. */
export function productsOf(taken: Taken): ReadonlyMap<string, Product> {
  if (!known.has(taken)) known.set(taken, findProducts(taken));
  return known.get(taken)!;
}

function findProducts({ step, answer, emitted, transactions }: Taken): Map<string, Product> {
  const products = new Map<string, Product>();
  const add = (label: string, product: Product): void => {
    let n = 0;
    while (products.has(`${label} ${n}`)) n += 1;
    products.set(`${label} ${n}`, product);
  };
  const given = new Set<Leaf>();
  mapStep(step, (leaf) => given.add(leaf));
  const addMade = (label: string, root: unknown, isMade = (_: Leaf): boolean => true): void =>
    visitLeaves(root, '', (value, name) => {
      if (!given.has(value) && isMade(value)) add(`${label}.${name}`, { value, name });
    });

  const rows = transactions.flatMap(({ written }) => written.filter(({ name }) => name[0] === 't'));
  for (const { name: row, before, after } of rows.slice(0, MAX_ROWS)) {
    const name = tableOfRow(row)!;
    if (isBuiltInName(name)) continue;
    // The last part of a new key counts even if it equals an input, as a counter may by
    // coincidence.
    const value = [decodeKey(row, prefixOfName(row).length)].flat().at(-1);
    if (before === undefined && value !== undefined) add(`key ${name}`, { value, name, row });
    const old = new Set<Leaf>();
    visitLeaves(decodeRow(before), '', (leaf) => old.add(leaf));
    addMade(
      `row ${name}`,
      decodeRow(after),
      (one) => typeof one === 'string' && one.length >= MIN_TOKEN && !old.has(one),
    );
  }
  if (answer !== null && 'f' in step) addMade(`result ${step.f}`, decodeAnswer(answer));
  for (const { name, key, input } of emitted.slice(0, MAX_ROWS)) {
    add(`effect ${name}`, { value: key, name });
    addMade(`effect ${name}`, input);
  }
  return products;
}

/** Replaces the values that a step was given. The fields of a caller are named `caller.id`. */
export function mapStep<Given extends RunnerStep>(
  step: Given,
  replace: (leaf: Leaf, field: string) => unknown,
): Given {
  if ('effect' in step)
    return {
      ...step,
      effect: replace(step.effect, 'effect'),
      result: mapLeaves(step.result, '', replace),
    };
  if (!('f' in step)) return step;
  const caller = mapLeaves(step.caller, '', (leaf, field) => replace(leaf, `caller.${field}`));
  return { ...step, input: mapLeaves(step.input, '', replace), caller };
}
