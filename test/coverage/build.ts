/** Finds the probes of the compiled packages, and their places in the source. */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapping } from 'node:module';
import path from 'node:path';
import type { Position } from 'acorn';
import type { Location, Range } from 'istanbul-lib-coverage';
import { compiledFile, sourceFiles } from '../../scripts/link/paths.mjs';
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
