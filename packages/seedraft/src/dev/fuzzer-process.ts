/** The child process that fuzzer.ts starts. It loads the saved code, and then fuzzes it. */

import { once } from 'node:events';
import { maskedValue, preload, SIMULATOR_FLAGS, setV8Flags } from '../../../support/src/index.ts';
import type { SavedCode, SearchRequest } from './fuzzer.ts';

process.on('disconnect', () => process.exit());
for (const module of ['../index.js', './search.js']) preload(new URL(module, import.meta.url));
const { loadForSearch } = await import('./search.ts');
setV8Flags(SIMULATOR_FLAGS);
// Uncaught errors are ignored here, since the member runs the same code and reports them.
process.on('uncaughtException', () => {});
// Nobody reads this output, and printing a table in each call would slow the search down.
for (const method of ['log', 'info', 'debug', 'dir', 'table', 'warn', 'error'] as const)
  console[method] = () => {};

// Code that reports to a process manager must not be taken for this program.
const send = process.send!.bind(process);
delete process.send;

send('started');
const [code] = (await once(process, 'message')) as [SavedCode];
Object.assign(process.env, code.variables);
const search = await loadForSearch(code);
process.removeAllListeners('message');
send('loaded');
const [request] = (await once(process, 'message')) as [SearchRequest];
const { report, reads } = await search(request);
send({ report: maskedValue(report), reads });
