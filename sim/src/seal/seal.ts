/**
 * Keeps users' code in a simulation from the network, files and processes. Each function of Node
 * that is neither pure nor harmless gets a guard, which stays, and does nothing outside of runs.
 */
import { MODULES, namesIn, OUTSIDE_GLOBALS } from './builtin-names.ts';
import { shared } from './context.ts';
import { isAllowedFileCall, isInOwnDirectory, isOutput } from './files.ts';
import { guard, type IsAllowed } from './guard.ts';
import { type Bag, builtinModule, calledName, objectAt, syncImports } from './host-objects.ts';
import { guardSqlite } from './sqlite.ts';

/** Other modules are guarded once something has loaded them, which is slow or has real effects. */
const LOADED_AT_ONCE = namesIn(`child_process dgram dns dns/promises fs fs/promises http https net
  os process sqlite timers/promises tls worker_threads`);

const isPrinting: IsAllowed = ({ self }) => isOutput((self as { fd?: unknown }).fd);

const isOwnStream: IsAllowed = (call) =>
  isPrinting(call) || isInOwnDirectory(call.run, (call.self as { path?: unknown }).path);

/**
 * Functions that no module exports. Those of prototypes also stop code that holds an open socket,
 * or that has stored a function of a module before it was guarded.
 */
const MEMBERS: readonly (readonly [owner: string, names: string, isAllowed?: IsAllowed])[] = [
  ['', OUTSIDE_GLOBALS],
  ['AbortSignal', 'timeout'],
  ['Atomics', 'waitAsync'],
  ['node:child_process.ChildProcess.prototype', 'kill spawn'],
  ['node:dgram.Socket.prototype', 'bind connect send'],
  ['node:fs.WriteStream.prototype', 'end write', isOwnStream],
  ['node:http.Agent.prototype', 'addRequest'],
  ['node:net.Server.prototype', 'listen'],
  ['node:net.Socket.prototype', 'connect end write', isPrinting],
  ['node:process.report', 'getReport writeReport'],
  ['node:timers/promises.scheduler', 'wait yield'],
  ['node:worker_threads.BroadcastChannel.prototype', 'postMessage'],
  ['node:worker_threads.locks', 'query request'],
  ['node:worker_threads.Worker.prototype', 'postMessage'],
];

/** The same for Node's bindings, where a stored function calls no method of a prototype. */
const BINDINGS: readonly (readonly [name: string, module: string, functions: RegExp])[] = [
  ['cares_wrap', 'dns', /^get/],
  ['fs', 'fs', /^[a-z]/],
  ['spawn_sync', 'child_process', /^spawn$/],
];

/**
 * Reading `WebSocket` loads this, which is slow and adds globals. Until something else has loaded
 * it, the guards of sockets stop a WebSocket.
 */
const UNDICI = 'NativeModule internal/deps/undici/undici';

/** A forked test talks to its runner through these. */
const IPC = /^_?(send|disconnect)$/;

const allowedIn = (module: string): IsAllowed | undefined =>
  module === 'fs' ? isAllowedFileCall : undefined;

function guardModule(module: string, isTrapped: (owner: string, name: string) => boolean): void {
  const { pure = '', harmless = '' } = MODULES[module]!;
  if (harmless === '*') return;
  const exported = builtinModule(`node:${module}`) ?? {};
  const free = new Set(namesIn(`${pure} ${harmless}`));
  for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(exported))) {
    if (typeof value === 'function' && !free.has(name) && !IPC.test(name))
      if (!isTrapped(`node:${module}`, name))
        guard(exported, name, `${module}.${name}`, allowedIn(module));
  }
}

function guardBindings(process: Bag, loaded: readonly string[]): void {
  // Node's permission model has its own guards, and refuses `process.binding`.
  if (process.permission !== undefined) return;
  for (const [name, module, functions] of BINDINGS) {
    if (!loaded.includes(`Internal Binding ${name}`)) continue;
    const binding = (process.binding as (name: string) => Bag)(name);
    for (const one of Object.keys(binding).filter((key) => functions.test(key)))
      guard(binding, one, `${module}.${one}`, allowedIn(module));
  }
}

const guarded = new Set<string>();
let loaded: readonly string[] | undefined;
let loadedCount = 0;

/**
 * Guards the modules that have been loaded since the last call, apart from the functions that have
 * another trap. It costs nothing if there are none.
 */
export function guardModules(isTrapped: (owner: string, name: string) => boolean): void {
  if (loaded?.length === loadedCount || shared() === null) return;
  const process = builtinModule('node:process')!;
  // Bun and Deno keep no such list.
  loaded = (process.moduleLoadList as string[] | undefined) ?? [];
  const count = guarded.size;
  for (const module of Object.keys(MODULES)) {
    if (guarded.has(module)) continue;
    if (!LOADED_AT_ONCE.includes(module) && !loaded.includes(`NativeModule ${module}`)) continue;
    guarded.add(module);
    if (module === 'sqlite') guardSqlite();
    else guardModule(module, isTrapped);
  }
  if (count === 0) guardBindings(process, loaded);
  if (guarded.size > count) syncImports();
  loadedCount = loaded.length;
}

/** Call this before each run, since a test may have put back the `fetch` that it had mocked. */
export function guardMembers(): void {
  for (const [owner, names, isAllowed] of shared() === null ? [] : MEMBERS) {
    const holder = objectAt(owner);
    for (const name of holder === undefined ? [] : namesIn(names))
      if (name !== 'WebSocket' || loaded?.includes(UNDICI))
        guard(holder!, name, calledName(owner, name), isAllowed);
  }
}
