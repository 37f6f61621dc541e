/** Lines of a program's source files for positions in its bundle, as stacks of errors have them. */
import { SourceMap } from 'node:module';

/**
 * Encoded maps, decoded when a position is looked up. By the number in the name under which a
 * bundle is compiled.
 */
const maps: (string | SourceMap)[] = [];

const POSITION = /program:(\d+):(\d+):(\d+)/g;
/** Before a function's body, its parameters take two lines. */
const HEADER_LINES = 2;
const MAP = /\n\/\/# sourceMappingURL=data:application\/json;base64,(\S+)\s*$/;

/** Names the code for stacks of errors. */
export function named(bundle: string): string {
  const [comment, map] = MAP.exec(bundle) ?? [];
  if (comment === undefined || map === undefined) return bundle;
  maps.push(map);
  return `${bundle.slice(0, bundle.length - comment.length)}\n//# sourceURL=program:${maps.length - 1}`;
}

/** The name of the program whose code is first in this text. */
export function scriptIn(text: string): string | undefined {
  return /program:\d+/.exec(text)?.[0];
}

/** Replaces positions in bundles by those in source files. */
export function withSourceLines(text: string): string {
  if (!text.includes('program:')) return text;
  return text.replaceAll(POSITION, (position, id: string, line: string, column: string) => {
    const known = maps[Number(id)];
    if (known === undefined) return position;
    const map =
      typeof known === 'string'
        ? new SourceMap(JSON.parse(Buffer.from(known, 'base64').toString()))
        : known;
    maps[Number(id)] = map;
    const found = map.findEntry(Number(line) - HEADER_LINES - 1, Number(column) - 1);
    if (!('originalSource' in found)) return position;
    return `${found.originalSource}:${found.originalLine + 1}:${found.originalColumn + 1}`;
  });
}

/** Where the program's code is that runs now, as ` at FILE:LINE:COLUMN`; empty: none runs. */
export function placeOfCaller(): string {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 50;
  const { stack = '' } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  const [position] = stack.match(POSITION) ?? [];
  return position === undefined ? '' : ` at ${withSourceLines(position)}`;
}
