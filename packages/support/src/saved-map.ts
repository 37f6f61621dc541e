/**
 * The source map that a run folder keeps beside its bundled config, so that a replay names the
 * lines of the sources. It lacks their text, which may hold secrets, and is no part of the hash.
 */
import { existsSync, readFileSync } from 'node:fs';
import { type Cut, fromPackage } from '../../programs/src/index.ts';

interface SavedMap {
  readonly sources: readonly string[];
  readonly mappings: string;
  /** Where paths were shortened in the bundle after it was mapped. */
  readonly x_cuts: readonly Cut[];
}

/** The bundle begins with `header`, which has been added after it was mapped. */
export function savedMapOf(built: string, header: string, cuts: readonly Cut[]): string {
  const map = JSON.parse(built) as SavedMap;
  return JSON.stringify({
    ...map,
    sources: map.sources.map(fromPackage),
    mappings: header.replace(/.+/g, '').replaceAll('\n', ';') + map.mappings,
    x_cuts: cuts.map(([offset, length]) => [header.length + offset, length]),
  });
}

/** Returns the map beside a saved bundle. Folders of 0.10.0 have none, and a replay needs none. */
export function savedMapBeside(file: string): string | undefined {
  return existsSync(`${file}.map`) ? readFileSync(`${file}.map`, 'utf8') : undefined;
}

/** Returns a saved bundle with its map inline, for esbuild to chain to its own. */
export function withSavedMap(text: string, saved: string | undefined): string {
  try {
    const { x_cuts } = JSON.parse(saved!) as SavedMap;
    const padded = x_cuts.reduce(
      (all, [offset, length]) => all.slice(0, offset) + ' '.repeat(length) + all.slice(offset),
      text,
    );
    const encoded = Buffer.from(saved!).toString('base64');
    return `${padded}\n//# sourceMappingURL=data:application/json;base64,${encoded}\n`;
  } catch {
    // The map is missing or was cut short, and positions are those of the bundle.
    return text;
  }
}
