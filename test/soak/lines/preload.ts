/**
 * Loaded into each thread of a measured campaign. Programs on simulated machines are bundles that
 * are compiled as functions, so V8's report has neither their text nor their source map. This
 * writes their tokens beside the report.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { threadId } from 'node:worker_threads';
import { tokensOf } from './tokens.ts';

const folder = process.env.NODE_V8_COVERAGE!;
// A bundle may be compiled while a program runs, which has a simulated pid.
const { pid } = process;
// The campaign runs in its checkout, whose module knows the maps of its programs.
const { withSourceLines } = (await import(
  pathToFileURL('packages/programs/dist/loader/stack-traces.js').href
)) as { withSourceLines(text: string): string };

function record(compiled: object): void {
  const text = String(compiled);
  const [, script, number] = /sourceURL=(program:(\d+))\n\}$/.exec(text.slice(-50)) ?? [];
  if (script === undefined) return;

  // V8 puts the function in parentheses.
  const tokens = tokensOf(`(${text}`, (line, column) =>
    withSourceLines(`${script}:${line + 1}:${column + 1}`),
  );
  const file = path.join(folder, `tokens-${pid}-${threadId}-${number}.json`);
  writeFileSync(file, JSON.stringify(tokens));
}

const prototype = Object.getPrototypeOf(async () => {});
Object.defineProperty(prototype, 'constructor', {
  value: new Proxy(prototype.constructor, {
    construct: (AsyncFunction, source) => {
      const compiled = new AsyncFunction(...source);
      record(compiled);
      return compiled;
    },
  }),
});
