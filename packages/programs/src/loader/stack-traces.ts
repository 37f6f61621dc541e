/**
 * Stack traces of programs. They show the lines of source files, and no real path: a program may
 * print or send a stack trace, and a run must not depend on where the project is.
 */
import { SourceMap } from 'node:module';
import { ownPath, packageAround, SIMULATOR_PREFIX } from '../../../basics/src/index.ts';
import { outside, running } from '../kernel/context.ts';
import type { BuiltFile } from './built-files.ts';
import { PROJECT } from './paths.ts';

/** The source maps of compiled scripts, by name. Each is decoded on first use. */
const scripts = new Map<string, string | SourceMap | null>();
const builtFiles = new Map<string, BuiltFile>();
let bundles = 0;

const { captureStackTrace } = Error;
const IN_BUNDLE = /(program:\d+):(\d+):(\d+)/g;
/** Before a bundle's code, the parameters of its function take two lines. */
const HEADER_LINES = 2;
const INLINE_MAP = /\n\/\/# sourceMappingURL=data:application\/json;base64,(\S+)\s*$/;
const IN_PROJECT = new RegExp(`(?<=^|[\\s(])(?:file://)?${PROJECT}/`, 'g');
/** Matches the path of a shim in the installation, up to its folder. */
const SHIM = /^packages\/programs\/(?:dist|src)\/(?=shims|kernel|loader)/;

const isInPackage = (file: string): boolean =>
  file.startsWith('program:') || packageAround(file) !== null;

/** Registers a script as code of a program. `map` is its source map as JSON. */
export function registerScript(name: string, map: string | null): void {
  scripts.set(name, map);
}

/** Registers JavaScript that may have a source map. As in Node, stack traces do not use that. */
export function registerBuilt(name: string, file: BuiltFile): void {
  builtFiles.set(name, file);
}

/** Registers a bundle, and returns its code with a name for stack traces. */
export function registerBundle(bundle: string): string {
  const [comment, map] = INLINE_MAP.exec(bundle) ?? [];
  if (comment === undefined || map === undefined) return bundle;
  const name = `program:${bundles}`;
  bundles += 1;
  registerScript(name, Buffer.from(map, 'base64').toString());
  return `${bundle.slice(0, bundle.length - comment.length)}\n//# sourceURL=${name}`;
}

/** Returns `FILE:LINE:COLUMN` in the source of a script. */
function sourcePosition(script: string, line: number, column: number): string {
  const known = scripts.get(script) ?? null;
  if (known === null) return `${script}:${line}:${column}`;
  const map = typeof known === 'string' ? new SourceMap(JSON.parse(known)) : known;
  scripts.set(script, map);

  const isBundle = script.startsWith('program:');
  const found = map.findEntry(line - 1 - (isBundle ? HEADER_LINES : 0), column - 1);
  // The helpers that a bundler adds have entries without a source.
  if (!('originalSource' in found) || found.originalSource === undefined)
    return `${isBundle ? 'program' : script}:${line}:${column}`;
  // A bundle's paths lead from wherever it was built to the installation.
  const file = isBundle ? found.originalSource.replace(/^(\.\.\/)+/, '') : script;
  return `${file}:${found.originalLine + 1}:${found.originalColumn + 1}`;
}

/** Like `sourcePosition`, but returns null for a file that is not part of a simulated program. */
export const programPosition = (script: string, line: number, column: number): string | null =>
  scripts.has(script) || script.startsWith(`${PROJECT}/`)
    ? withProjectPaths(sourcePosition(script, line, column))
    : null;

/** Replaces positions in bundles by those in source files. */
export function withSourceLines(text: string): string {
  if (!text.includes('program:')) return text;
  return text.replaceAll(IN_BUNDLE, (_, script: string, line: string, column: string) =>
    sourcePosition(script, Number(line), Number(column)),
  );
}

/** Makes the paths in a stack trace relative to the project, where the user has the files. */
export function withProjectPaths(text: string): string {
  return withSourceLines(text).replaceAll(IN_PROJECT, '');
}

/** Removes the simulator's frames from a stack trace that a failure quotes. */
export const withoutShimFrames = (text: string): string =>
  text.replaceAll(/\n +at (?:.*[ (])?seedraft:\S+/g, '');

const scriptOf = (site: NodeJS.CallSite): string => site.getScriptNameOrSourceURL() ?? '';
const isOfProgram = (site: NodeJS.CallSite): boolean => scripts.has(scriptOf(site));

function positionOf(site: NodeJS.CallSite): string {
  return sourcePosition(scriptOf(site), site.getLineNumber() ?? 1, site.getColumnNumber() ?? 1);
}

/** Formats a frame. Returns null for those of the simulator, unless `showsShims`. */
function frameOf(site: NodeJS.CallSite, showsShims: boolean): string | null {
  const script = scriptOf(site);
  const text = String(site);
  if (site.isEval() && !isOfProgram(site)) return 'eval (<anonymous>)';
  if (script === '' || script.startsWith('node:')) return text;
  if (isOfProgram(site)) {
    const position = `${script}:${site.getLineNumber()}:${site.getColumnNumber()}`;
    return text.replace(position, () => positionOf(site));
  }
  const own = showsShims ? ownPath(script) : null;
  if (own === null || !SHIM.test(own)) return null;
  return text.replace(script, () => own.replace(SHIM, SIMULATOR_PREFIX));
}

/** The default of `Error.prepareStackTrace` in programs. */
function formatStack(error: Error, sites: readonly NodeJS.CallSite[]): string {
  // Frames below the program's belong to the simulator's event loop.
  const last = sites.findLastIndex(isOfProgram);
  const first = last === -1 ? 3 : sites.findIndex(isOfProgram);
  const frames = sites
    .slice(0, last === -1 ? first : last + 1)
    .map((site, at) => frameOf(site, at < first))
    .filter((frame) => frame !== null);

  const { code } = error as NodeJS.ErrnoException;
  const isOfNode = typeof code === 'string' && String(error).startsWith(`${error.name} [${code}]`);
  const plain = Error.prototype.toString.call(error);
  const heading = isOfNode && !plain.includes(`[${code}]`) ? String(error) : plain;
  return [heading, ...frames].join('\n    at ');
}

type Prepare = (error: Error, sites: NodeJS.CallSite[]) => unknown;

const filtering = new WeakSet<Prepare>([formatStack]);

/** Wraps a program's `Error.prepareStackTrace`, so that it sees no frames of the simulator. */
function withoutSimulator(prepare: unknown): Prepare {
  if (typeof prepare !== 'function') return formatStack;
  if (filtering.has(prepare as Prepare)) return prepare as Prepare;
  const wrapped: Prepare = (error, sites) => {
    const own = sites.slice(0, sites.findLastIndex(isOfProgram) + 1);
    const isShown = (site: NodeJS.CallSite): boolean =>
      isOfProgram(site) || /^(node:|$)/.test(scriptOf(site));
    return (prepare as Prepare)(error, own.filter(isShown));
  };
  filtering.add(wrapped);
  return wrapped;
}

/** Gives each thread its own `Error.prepareStackTrace`. */
export function installStackTraces(): void {
  const own = new WeakMap<object, Prepare>();
  let outer: unknown = Error.prepareStackTrace;
  Object.defineProperty(Error, 'prepareStackTrace', {
    configurable: true,
    get: () => (running.scope === null ? outer : (own.get(running.scope) ?? formatStack)),
    set: (prepare: unknown) => {
      if (running.scope === null) outer = prepare;
      else own.set(running.scope, withoutSimulator(prepare));
    },
  });
}

/** Returns all frames of the caller. */
export function callSites(): readonly NodeJS.CallSite[] {
  return sitesOf(traceHere(50));
}

/** A stack that is cheap to take, since it is formatted only when it is read. */
export interface Trace {
  readonly stack?: unknown;
}

export function traceHere(frames = 24): Trace {
  const trace = {};
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', frames);
  captureStackTrace(trace);
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  return trace;
}

function sitesOf(trace: Trace): readonly NodeJS.CallSite[] {
  return outside(() => {
    const { prepareStackTrace } = Error;
    Error.prepareStackTrace = (_, sites) => sites;
    const { stack } = trace;
    Error.prepareStackTrace = prepareStackTrace;
    return Array.isArray(stack) ? (stack as NodeJS.CallSite[]) : [];
  });
}

/** Returns the first frames in the user's own files, or else in their dependencies. */
export function usersFramesIn(trace: Trace): string[] {
  const all = sitesOf(trace).filter(isOfProgram);
  const own = all.filter((site) => packageAround(scriptOf(site)) === null);
  return (own.length > 0 ? own : all).slice(0, 3).map((site) => frameOf(site, false)!);
}

/** Returns the caller's frames in its program, like `util.getCallSites`. */
export function programFrames(count = 10): object[] {
  return callSites()
    .filter(isOfProgram)
    .slice(0, count)
    .map((site) => {
      const [, scriptName, line, column] = /^(.*):(\d+):(\d+)$/s.exec(positionOf(site))!;
      const position = {
        lineNumber: Number(line),
        column: Number(column),
        columnNumber: Number(column),
      };
      return { functionName: site.getFunctionName() ?? '', scriptId: '0', scriptName, ...position };
    });
}

/** Returns the calling line of the program as ` at FILE:LINE:COLUMN`, or '' if none is running. */
export function callerLocation(): string {
  const site = callSites().find(isOfProgram);
  return site === undefined ? '' : withProjectPaths(` at ${positionOf(site)}`);
}

/** Returns `FILE:LINE` of the nearest callers that are in the project, and in no package. */
export function userLines(count: number): string[] {
  const lines: string[] = [];
  for (const site of callSites()) {
    if (!isOfProgram(site) || isInPackage(scriptOf(site))) continue;
    const built = builtFiles.get(scriptOf(site));
    const line = built
      ? built.sourceLine(site.getLineNumber() ?? 1, site.getColumnNumber() ?? 1)
      : positionOf(site).replace(/:\d+$/, '');
    if (line !== null && !isInPackage(line)) lines.push(withProjectPaths(line));
    if (lines.length === count) break;
  }
  return lines;
}

/** Whether the caller is neither a program, nor seedraft, nor Node: a test runner, for example. */
export function isCalledByForeignCode(): boolean {
  return callSites().some((site) => {
    const file = site.getFileName() ?? '';
    if (file === '' || file.startsWith('node:') || isOfProgram(site)) return false;
    return ownPath(file) === null;
  });
}
