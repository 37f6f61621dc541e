/**
 * Compares the fields that a definition declares with the stored ones. A renamed field stays stored
 * under its earlier name until the next switch of versions, since until then members with the
 * earlier code may use it.
 */
import type { Catalog } from './catalog.ts';
import type { Declarations } from './declarations.ts';

export type Fields = Record<string, unknown>;

/** Returns the names under which a declared field is stored. More than one is a conflict. */
export function storedNamesOf(
  { renamed }: Declarations,
  catalog: Catalog,
  field: string,
): string[] {
  return catalog.fields.filter((name) => (renamed.get(name) ?? name) === field);
}

/** Returns the stored fields that the code does not declare under any name. */
export function lackedFields({ fields, renamed }: Declarations, catalog: Catalog): string[] {
  return catalog.fields.filter((name) => !fields.includes(name) && !renamed.has(name));
}

export function addedFields(declarations: Declarations, catalog: Catalog): string[] {
  return declarations.fields.filter(
    (name) =>
      !catalog.fields.includes(name) && storedNamesOf(declarations, catalog, name).length === 0,
  );
}

export function withDeclaredFields(declarations: Declarations, catalog: Catalog): Catalog {
  const { version, renamed } = declarations;
  const stored =
    version > catalog.version
      ? catalog.fields.map((name) => renamed.get(name) ?? name)
      : catalog.fields;
  const fields = [...stored, ...addedFields(declarations, catalog)];
  return { ...catalog, fields };
}

/** This keeps the order of the fields, so that unchanged values encode to the same bytes. */
export function renameFields(fields: Fields, nameOf: (name: string) => string | undefined): Fields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [nameOf(name) ?? name, value]),
  );
}
