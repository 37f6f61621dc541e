/** Shows coverage as a table of packages, as Istanbul's pages, and as lists of what is missed. */
import path from 'node:path';
import istanbul from 'istanbul-lib-coverage';
import { createContext } from 'istanbul-lib-report';
import reports from 'istanbul-reports';
import type { Module, Place } from './build.ts';
import type { Change } from './change.ts';

/** The keys of the probes that any test has reached. */
type Reached = ReadonlySet<number>;

const isFunction = ({ name }: Place): boolean => name !== undefined;
const isStatement = (place: Place): boolean => !isFunction(place);

function share(places: readonly Place[], reached: Reached): string {
  const count = places.filter(({ key }) => reached.has(key)).length;
  const percent = places.length === 0 ? 100 : Math.floor((1000 * count) / places.length) / 10;
  return `${count} of ${places.length} (${percent.toFixed(1)} %)`;
}

export function packageTable(modules: readonly Module[], reached: Reached): string[] {
  const packageName = ({ file }: Module): string => /(\w+)\/src\//.exec(file)![1]!;
  const rows = [...new Set(modules.map(packageName)), 'all'].map((name) => {
    const places = modules
      .filter((module) => name === 'all' || packageName(module) === name)
      .flatMap((module) => module.places);
    return [name, ...[isStatement, isFunction].map((kind) => share(places.filter(kind), reached))];
  });
  return [['package', 'statements', 'functions'], ...rows].map(([name, ...cells]) =>
    [name!.padEnd(10), ...cells.map((cell) => cell.padStart(26))].join(''),
  );
}

export const missedFunctions = (modules: readonly Module[], reached: Reached): string[] =>
  modules.flatMap(({ file, places }) =>
    places
      .filter((place) => isFunction(place) && !reached.has(place.key))
      .map(({ start, name }) => `${file}:${start.line} ${name}`),
  );

/** A changed line counts for what begins on it, or else for the innermost statement around it. */
function changedPlaces(places: readonly Place[], lines: ReadonlySet<number>): Set<Place> {
  return new Set(
    [...lines].flatMap((line) => {
      const begun = places.filter(({ start }) => start.line === line);
      if (begun.length > 0) return begun;
      return places.find(({ start, end }) => start.line < line && line <= end.line) ?? [];
    }),
  );
}

export function changeReport(
  modules: readonly Module[],
  reached: Reached,
  change: Change,
): string[] {
  const all: Place[] = [];
  const missed = modules.flatMap(({ file, places }) => {
    const changed = [...changedPlaces(places, change.get(file) ?? new Set())];
    all.push(...changed);
    const lines = changed.filter(({ key }) => !reached.has(key)).map(({ start }) => start.line);
    return lines.length === 0 ? [] : `  not reached: ${file}:${[...new Set(lines)].join(', ')}`;
  });
  return [`Changed statements and functions that tests reach: ${share(all, reached)}`, ...missed];
}

export function writePages(root: string, modules: readonly Module[], reached: Reached): void {
  const numbered = <T>(places: readonly Place[], each: (place: Place) => T): Record<string, T> =>
    Object.fromEntries(places.map(each).entries());
  const count = ({ key }: Place): number => Number(reached.has(key));

  const coverageMap = istanbul.createCoverageMap();
  for (const { file, places } of modules.filter((module) => module.places.length > 0)) {
    const [statements, functions] = [places.filter(isStatement), places.filter(isFunction)];
    coverageMap.addFileCoverage({
      path: path.join(root, file),
      statementMap: numbered(statements, (place) => place),
      fnMap: numbered(functions, (loc) => ({
        name: loc.name!,
        decl: loc,
        loc,
        line: loc.start.line,
      })),
      branchMap: {},
      s: numbered(statements, count),
      f: numbered(functions, count),
      b: {},
    });
  }
  const dir = path.join(root, 'coverage');
  reports.create('html').execute(createContext({ dir, coverageMap }));
}
