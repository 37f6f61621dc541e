/** Checks S22.unique on what a leader evaluates. */

import { BrokenRule, type MachineHost, msg, ref } from '../../../../../sim/src/index.ts';
import { CATALOG, decodeCatalog, type RowView, type Write } from '../../../../machine/src/index.ts';

/** `writes` come from the task that updates the catalog, and `rows` are the leader's applied rows. */
export function checkUniqueIndexes(
  host: MachineHost,
  rows: RowView,
  writes: readonly Write[],
): void {
  const written = writes.find(([name]) => name === CATALOG)?.[1];
  if (!written) return;
  const [before, after] = [decodeCatalog(rows.get(CATALOG)), decodeCatalog(written)];
  if (before.version !== after.version) return;
  const kept = listUnique(after);
  const dropped = listUnique(before).filter((name) => !kept.includes(name));

  for (const index of dropped) {
    const declaring = host
      .votersHeard()
      .filter(
        ({ machine }) =>
          machine?.version === before.version && machine.tables?.declared?.includes(index),
      );
    if (declaring.length === 0) continue;
    throw new BrokenRule(
      'S22.unique',
      msg`${host.name} removes the unique index ${index}, which ${ref.member(declaring[0]!.from)} declares`,
    );
  }
}

const listUnique = ({ tables }: ReturnType<typeof decodeCatalog>): string[] =>
  tables.flatMap(({ name, indexes }) =>
    indexes.filter(({ isUnique }) => isUnique).map((index) => `${name}.${index.name}`),
  );
