/** Finds the probes of the compiled packages, and their places in the source. */
import { readdirSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapping } from 'node:module';
import path from 'node:path';
import type { Position } from 'acorn';
import type { Location, Range } from 'istanbul-lib-coverage';
import { instrument, type Probe } from './probes.ts';

export interface Place extends Omit<Probe, 'node'>, Range {}

export interface Module {
  /** The path of the source file, from the repository's root. */
  readonly file: string;
  /** The compiled code, with probes. They are numbered through all modules, in their order. */
  readonly code: string;
  /** Inner places come before those around them. */
  readonly places: readonly Place[];
}

/** A change to this file takes effect after `linkCopy`. */
export const compiledFile = (file: string): string =>
  file.replace(/\/src\/(.+)\.ts$/, '/dist/tsc/$1.js');

/** The viewer is left out, since it runs in a browser. */
export function sourceFiles(root: string): string[] {
  const packages = readdirSync(path.join(root, 'packages')).filter(
    (name) => name !== 'viewer' && name !== 'README.md',
  );
  return [...packages.map((name) => `packages/${name}/src`), 'sim/src']
    .flatMap((folder) =>
      readdirSync(path.join(root, folder), { recursive: true }).map((name) => `${folder}/${name}`),
    )
    .filter((file) => /(?<!\.d)\.ts$/.test(file))
    .sort();
}

export function readModules(root: string): Module[] {
  let count = 0;
  return sourceFiles(root).map((file) => {
    const compiled = path.join(root, compiledFile(file));
    const { code, probes } = instrument(file, readFileSync(compiled, 'utf8'), count);
    count += probes.length;

    const map = new SourceMap(JSON.parse(readFileSync(`${compiled}.map`, 'utf8')));
    const inSource = ({ line, column }: Position): Location => {
      const entry = map.findEntry(line - 1, column) as Partial<SourceMapping>;
      return { line: (entry.originalLine ?? 0) + 1, column: entry.originalColumn ?? 0 };
    };
    const places = probes.map(({ node: { loc }, ...probe }) => ({
      ...probe,
      start: inSource(loc!.start),
      end: inSource(loc!.end),
    }));
    return { file, code, places };
  });
}
