/** Decides whether a scenario's `mix` names the operations of the built-in store or a user's. */

import { nearest } from '../../../packages/basics/src/index.ts';
import { isUsersSystem } from '../workloads/built-in.ts';
import { flow } from './examples.ts';
import type { Problem } from './problems.ts';
import { type Scenario, storeMixSchema } from './schema.ts';

/** What is known about the operations of a user's system. */
export interface OwnOperations {
  /** The operations' names. Absent if they become known only by running the workload. */
  readonly names?: readonly string[] | undefined;
  /** Says why `names` is empty. */
  readonly whyNone?: string;
}

type Workload = Scenario['workload'];

const STORE = Object.keys(storeMixSchema.shape);

/**
 * Moves the weights in a scenario's `mix` to `operations` if they refer to a user's system, and not
 * to the built-in key-value store. `written` lists the keys of `mix`. If all of them are also
 * operations of the built-in store, they are moved only if the user's system has every one, since
 * scenarios written for that store may be run on any machine.
 */
export function withOwnOperations(
  given: Workload,
  written: readonly string[],
  own: OwnOperations | undefined,
): { readonly workload: Workload; readonly problems: readonly Problem[] } {
  const system = own ?? (isUsersSystem(given.kind) ? {} : undefined);
  const isOwn =
    written.some((name) => !STORE.includes(name)) ||
    (written.length > 0 && written.every((name) => system?.names?.includes(name)));
  const { mix, ...rest } = given;
  const weights = mix as Readonly<Record<string, number>>;
  const operations = isOwn
    ? Object.fromEntries(written.map((name) => [name, weights[name]!]))
    : given.operations;
  if (operations === undefined) return { workload: given, problems: [] };

  const known = system === undefined ? (isOwn ? STORE : []) : system.names;
  const problems = Object.keys(operations)
    .filter((name) => known !== undefined && !known.includes(name))
    .map((name): Problem => {
      const listed = system === undefined ? STORE : known!;
      const mix = Object.fromEntries(listed.slice(0, 2).map((one, at) => [one, 2 - at]));
      return {
        path: ['workload', isOwn ? 'mix' : 'operations', name],
        message: `there is no operation ${name}; ${hasText(listed, system)}`,
        suggestion: nearest(name, listed),
        example: `workload: ${flow(listed.length > 0 ? { mix } : { clients: 4 })}`,
      };
    });
  return { workload: { ...(isOwn ? rest : given), operations }, problems };
}

function hasText(names: readonly string[], system: OwnOperations | undefined): string {
  if (system === undefined)
    return `without a config, the built-in store runs, which has ${names.join(', ')}`;
  return system.whyNone ?? `your config has ${names.join(', ') || 'none'}`;
}
