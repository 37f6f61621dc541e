/** Describes an uncaught error with all that Node prints of it, and with where it came from. */
import { inspect } from 'node:util';
import { withoutShimFrames, withProjectPaths } from '../loader/stack-traces.ts';
import { throwSiteOf } from '../loader/throw-site.ts';
import { emissionOf } from '../shims/realm/emitters.ts';

/** Limits how many nested errors are shown, since causes can be cyclic or very numerous. */
const MAX_WRAPPED = 8;
const MAX_PROPERTIES = 400;
/**
 * Matches async ids in inspected values. They are hidden, since they differ between runs of a seed.
 */
const ASYNC_ID = /(?<=async_id_symbol\)\]?: )\d+/g;
const SHOWN_ELSEWHERE: ReadonlySet<string> = new Set(['name', 'message', 'stack', 'cause']);

export const stackOf = (thrown: unknown): string =>
  thrown instanceof Error ? (thrown.stack ?? thrown.message) : inspect(thrown);

const REJECTED =
  '\nA promise was rejected with this error, and nothing handled the rejection. If your code has that promise, await it or add .catch(). If a library made the promise and never returns it to your code, the bug is in the library.';

/** Returns the lines that follow the error's stack. */
export function crashDetails(thrown: unknown, isRejection = false): string {
  const seen = new Set([thrown]);
  const detailsOf = (error: unknown): string => {
    if (!(error instanceof Error)) return '';
    let text = propertiesOf(error) + siteOf(error) + emissionOf(error);
    for (const [label, inner] of wrappedBy(error)) {
      if (seen.has(inner) || seen.size > MAX_WRAPPED) continue;
      seen.add(inner);
      text += `\n${label}: ${stackOf(inner)}${detailsOf(inner)}`;
    }
    return text;
  };
  return withProjectPaths(withoutShimFrames(detailsOf(thrown))) + (isRejection ? REJECTED : '');
}

/** Getters are left out, since they would run the program's code. */
function valuesOf(error: Error, keys: readonly string[]): [string, unknown][] {
  return keys.flatMap((key) => {
    const value: unknown = Object.getOwnPropertyDescriptor(error, key)?.value;
    return value === undefined ? [] : [[key, value] as [string, unknown]];
  });
}

function wrappedBy(error: Error): [label: string, error: unknown][] {
  const [cause] = valuesOf(error, ['cause']);
  const inner = valuesOf(error, [...new Set([...Object.keys(error), 'errors'])])
    .filter(([key]) => key !== 'cause')
    .flatMap(([key, value]) => [value].flat().map((one): [string, unknown] => [`In ${key}`, one]))
    .filter(([, one]) => one instanceof Error);
  return cause === undefined ? inner : [['Caused by', cause[1]], ...inner];
}

function propertiesOf(error: Error): string {
  const keys = Object.keys(error).filter((key) => !SHOWN_ELSEWHERE.has(key));
  const plain = valuesOf(error, keys).filter(([, value]) => !([value].flat()[0] instanceof Error));
  if (plain.length === 0) return '';
  const options = { depth: 1, breakLength: Infinity, compact: true, customInspect: false };
  const text = inspect(Object.fromEntries(plain), options)
    .replaceAll(/\s*\n\s*/g, ' ')
    .replaceAll(ASYNC_ID, '…');
  return `\n    ${text.length > MAX_PROPERTIES ? `${text.slice(0, MAX_PROPERTIES)}…` : text}`;
}

/** Describes where the error was thrown, or returns '' if the top stack frame is that line. */
function siteOf(error: Error): string {
  const site = throwSiteOf(error);
  if (site === undefined) return '';
  const [top = ''] = /^ +at .*/m.exec(withProjectPaths(stackOf(error))) ?? [];
  if (top.includes(site.position.replace(/\d+$/, ''))) return '';
  return `\nThrown at ${site.position}: ${site.source}`;
}

/** Matches the errors from calling, constructing or assigning to an `import * as` namespace. */
const MISUSED_NAMESPACE =
  /^[\w$]+ is not a (function|constructor)$|^Class extends value #<|only a getter$/;
const IN_TYPESCRIPT = /^ +at .*\.[cm]?tsx?:\d+/;

/**
 * Returns a hint if compiling with esbuild may have caused the error, or else ''. `isCalmStart`
 * means that the program crashed during a start without faults. The program presumably starts fine
 * outside the simulator, so such a crash points to the compiler.
 */
export function compilerAdvice(thrown: unknown, isCalmStart: boolean): string {
  if (!(thrown instanceof TypeError || thrown instanceof ReferenceError)) return '';
  const [top = ''] = /^ +at .*/m.exec(stackOf(thrown)) ?? [];
  const isOfNamespace = MISUSED_NAMESPACE.test(thrown.message);
  if (!IN_TYPESCRIPT.test(top) || !(isOfNamespace || isCalmStart)) return '';
  const difference = isOfNamespace
    ? 'always has esModuleInterop on, so a namespace from `import * as` cannot be called or changed'
    : 'differs from tsc in imports, class fields and declared enums';
  return `\nesbuild has compiled this file, and ${difference}. If the output of tsc works, run that instead: program('./dist/main.js').`;
}
