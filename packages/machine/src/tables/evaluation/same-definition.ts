/**
 * Compares two evaluations of one definition, whose top level may depend on the time or on a file.
 * A running member has told its peers and its HTTP API what it declares, so that cannot change.
 */
import type { Operation, Spec } from '../../spec.ts';
import { type Declarations, nameOfIndex } from '../transactions/declarations.ts';

interface Definition {
  readonly spec: Spec;
  readonly declarations: Declarations;
}

/** Compares two definitions, and throws a TypeError that names their first difference. */
export function assertSameDefinition(running: Definition, loaded: Definition): void {
  const [before, now] = [partsOf(running), partsOf(loaded)];
  const added = now.find((part) => !before.includes(part));
  if (added !== undefined) throw new TypeError(`the definition now declares ${added}`);
  const lost = before.find((part) => !now.includes(part));
  if (lost !== undefined) throw new TypeError(`the definition no longer declares ${lost}`);
  if (now.some((part, at) => part !== before[at]))
    throw new TypeError('the definition now declares its parts in another order');
}

function partsOf({ spec, declarations }: Definition): string[] {
  return [
    `the name ${spec.name}`,
    `the version ${spec.version}`,
    ...operations('command', spec.commands),
    ...operations('query', spec.queries),
    ...Array.from(
      spec.timers,
      ([name, { rows }]) => `the timer ${name}${rows ? ` on ${rows.table}.${rows.index}` : ''}`,
    ),
    ...named('effect', spec.effects.keys()),
    ...named('migration of', spec.migrations.keys()),
    ...named('field', declarations.fields),
    ...named(
      'rename of',
      Array.from(spec.renamed, (names) => names.join(' as ')),
    ),
    ...named('removal of', spec.removed),
    ...(spec.caller ? ['a caller'] : []),
    ...declarations.tables.flatMap((table) => [
      `the table ${table.property}`,
      ...table.indexes.map(
        (index) => `the ${index.isUnique ? 'unique index' : 'index'} ${nameOfIndex(table, index)}`,
      ),
    ]),
  ];
}

const named = (kind: string, names: Iterable<string>): string[] =>
  Array.from(names, (name) => `the ${kind} ${name}`);

function operations(kind: string, all: ReadonlyMap<string, Operation>): string[] {
  return Array.from(all, ([name, { isInternal, access }]) =>
    ['the', isInternal ? 'internal' : access, kind, name].filter(Boolean).join(' '),
  );
}
