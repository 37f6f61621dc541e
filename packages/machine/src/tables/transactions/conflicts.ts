/** Finds the declarations under which stored fields or rows would seem to be lost. */
import { type Catalog, recordOf } from './catalog.ts';
import { type Declarations, lackedTables } from './declarations.ts';
import { addedFields, lackedFields, storedNamesOf } from './fields.ts';

/** Returns a name that is stored as a field and declared as a table, or the reverse. */
export function nameOfOtherKind(
  { tables, fields, renamed }: Declarations,
  catalog: Catalog,
): string | undefined {
  const changed =
    tables.find(({ name }) => catalog.fields.includes(name)) ??
    catalog.tables.find(({ name }) => fields.includes(name) || renamed.has(name));
  return changed?.name;
}

/**
 * Explains why this code must not run on the stored data, or returns null. The text has no values,
 * since anyone may read a member's problems.
 */
export function describeConflict(declarations: Declarations, catalog: Catalog): string | null {
  const changed = nameOfOtherKind(declarations, catalog);
  if (changed !== undefined)
    return `state.${changed} cannot change between a table and a field, since its data is already stored. Declare the new table or field under another name, and move the data with a command`;
  return describeBadRename(declarations, catalog) ?? describeReplacement(declarations, catalog);
}

function describeBadRename(declarations: Declarations, catalog: Catalog): string | null {
  for (const [earlier, current] of declarations.renamed) {
    const stored = storedNamesOf(declarations, catalog, current);
    if (stored.length > 1 && stored.includes(earlier))
      return `the fields ${stored.join(' and ')} each have a stored value, so a rename would lose one. Take ${earlier} out of renamed, and copy its value with a command if you need it`;
  }
  for (const { name, property } of declarations.tables) {
    if (name === property || recordOf(catalog, property) === undefined) continue;
    return recordOf(catalog, name) === undefined
      ? `renamed says that the table ${property} was called ${name}, but the table is stored as ${property}. Take ${name} out of renamed`
      : `the tables ${name} and ${property} are both stored, so a rename would lose one. Take ${name} out of renamed. If you need its rows, declare ${name} in state() too, and copy them with a command`;
  }
  return null;
}

/**
 * A stored name that is gone while another is new may be a rename, however long it has been gone:
 * a rollback may have come between. One that is only gone is no conflict: its data stays, and the
 * earlier code looks the same during a deployment or a rollback.
 */
function describeReplacement(declarations: Declarations, catalog: Catalog): string | null {
  const isUnexplained = (name: string): boolean => !declarations.removed.includes(name);
  const newTables = declarations.tables
    .filter(({ name }) => recordOf(catalog, name) === undefined)
    .map(({ property }) => property);
  const lostTables = lackedTables(declarations, catalog)
    .map(({ name }) => name)
    .filter(isUnexplained);
  if (lostTables.length > 0 && newTables.length > 0)
    return `${describeLoss('table', lostTables, 'table', newTables)} If you renamed the table instead, add ${renaming(lostTables, newTables)}`;

  const newFields = addedFields(declarations, catalog);
  const lostFields = lackedFields(declarations, catalog).filter(isUnexplained);
  if (lostFields.length === 0) {
    if (lostTables.length === 0 || newFields.length === 0) return null;
    return `${describeLoss('table', lostTables, 'field', newFields)} If the new field should take over the stored rows, keep ${lostTables[0]} in state(), and move the rows with a command`;
  }
  if (newFields.length > 0)
    return `${describeLoss('field', lostFields, 'field', newFields)} If you renamed the field instead, add ${renaming(lostFields, newFields)}`;
  if (newTables.length === 0) return null;
  return `${describeLoss('field', lostFields, 'table', newTables)} If the new table should take over the stored value, keep ${lostFields[0]} in state(), and move the value with a command`;
}

type Kind = 'field' | 'table';

const describeLoss = (lostKind: Kind, lost: string[], newKind: Kind, added: string[]): string =>
  `state() lacks the stored ${listed(lostKind, lost)}, and has the new ${listed(newKind, added)}. If you removed the stored ${lostKind}, now or earlier, add removed: [${lost.map(quoted).join(', ')}] to the definition.`;

function renaming([earlier]: string[], [current]: string[]): string {
  const key = /^[a-z_$][\w$]*$/i.test(earlier!) ? earlier : quoted(earlier!);
  return `renamed: { ${key}: ${quoted(current!)} }`;
}

const quoted = (name: string): string =>
  /^[\w$]*$/.test(name) ? `'${name}'` : JSON.stringify(name);

const listed = (kind: Kind, names: readonly string[]): string =>
  `${kind}${names.length === 1 ? '' : 's'} ${names.join(', ')}`;
