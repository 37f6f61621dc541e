/** Maps positions in a program's bundle, as they appear in stack traces, to its source files. */
import { SourceMap } from 'node:module';

/**
 * Source maps, indexed by the N in a bundle's name `program:N`. Each is decoded on first use.
 */
const maps: (string | SourceMap)[] = [];

const POSITION = /program:(\d+):(\d+):(\d+)/g;
/** Before a function's body, its parameters take two lines. */
const HEADER_LINES = 2;
const MAP = /\n\/\/# sourceMappingURL=data:application\/json;base64,(\S+)\s*$/;

/** Stores a bundle's source map, and returns its code with a name for stack traces. */
export function registerSourceMap(bundle: string): string {
  const [comment, map] = MAP.exec(bundle) ?? [];
  if (comment === undefined || map === undefined) return bundle;
  maps.push(map);
  return `${bundle.slice(0, bundle.length - comment.length)}\n//# sourceURL=program:${maps.length - 1}`;
}

/** Returns the name of the first program that a stack trace mentions. */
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

/** Returns the calling line of the program as ` at FILE:LINE:COLUMN`, or '' if none is running. */
export function callerLocation(): string {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 50;
  const { stack = '' } = new Error();
  Error.stackTraceLimit = stackTraceLimit;
  const [position] = stack.match(POSITION) ?? [];
  return position === undefined ? '' : ` at ${withSourceLines(position)}`;
}
