/** The child process that fuzzer.ts starts. It loads the saved code, and then fuzzes it. */

import { once } from 'node:events';
import { maskedValue, preload, SIMULATOR_FLAGS, setV8Flags } from '../../../support/src/index.ts';
import { recordWrites } from './file-access.ts';
import type { FileAccess, SavedCode, SearchRequest } from './fuzzer.ts';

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

const tell = (access: FileAccess): boolean => send(access);
// A handler may write the same file in each of a million calls.
const overwritten = new Set<string>();
recordWrites((written, isNew) => {
  if (!overwritten.has(written)) tell({ written, isNew });
  if (!isNew) overwritten.add(written);
});

send('started');
const [code] = (await once(process, 'message')) as [SavedCode];
Object.assign(process.env, code.variables);
const loadConfig = await loadForSearch(code, (read, stamp) => tell({ read, stamp }));
process.removeAllListeners('message');
send('loaded');
const [request] = (await once(process, 'message')) as [SearchRequest];
const search = await loadConfig(request);
process.removeAllListeners('message');
send('configured');
await once(process, 'message');
send(maskedValue(await search()));
