/** Reads the flags of Node in `NODE_OPTIONS`, or in a thread's `execArgv`. */
import { notSimulated } from './refusal.ts';

const PRELOAD = /(?:^|\s)(?:-r|--require|--import)[\s=]+(?:"([^"]+)"|(\S+))/g;
/** These concern memory, diagnostics, or what the loader does anyway. */
const HARMLESS =
  /^(--(max[-_](old|semi)[-_]space[-_]size|enable-source-maps|trace-|no-(warnings|deprecation)|disable-warning|experimental-(strip|transform)-types)|\d+$)/;

/** Returns the modules to load before the program. Refuses other flags that have an effect. */
export function preloadsIn(flags: string): string[] {
  const others = flags.replace(PRELOAD, '').split(/\s+/);
  const unknown = others.find((flag) => flag !== '' && !HARMLESS.test(flag));
  if (unknown !== undefined) throw notSimulated(`is started with ${unknown}`, 'Remove the flag.');
  return [...flags.matchAll(PRELOAD)].map(([, quoted, plain]) => quoted ?? plain!);
}
