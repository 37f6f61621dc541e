/**
 * Directories for the instances of a class outside a member. The simulator also runs in browsers,
 * so Node's modules are looked up only when a directory is needed.
 */
import { hash64, hexOf } from '../../codec/src/index.ts';

interface Host {
  readonly pid: number;
  getuid?(): number;
  kill(pid: number, signal: 0): void;
  once(event: 'exit', listener: () => void): void;
  getBuiltinModule(name: 'node:os'): { hostname(): string; tmpdir(): string };
  getBuiltinModule(name: 'node:path'): { resolve(...parts: string[]): string };
  getBuiltinModule(name: 'node:fs'): {
    mkdtempSync(prefix: string): string;
    readdirSync(path: string): string[];
    readlinkSync(path: string): string;
    lstatSync(path: string): { readonly uid: number };
    rmSync(path: string, options: { recursive: true; force: true }): void;
  };
}

const host = (): Host => (globalThis as unknown as { readonly process: Host }).process;
const open = new Set<string>();
/** The beginning of the names of all directories whose process can be looked up from here. */
let prefix: string | null = null;

/** The first call also removes the directories that killed processes have left. */
export function createTemporaryDirectory(): string {
  const { resolve } = host().getBuiltinModule('node:path');
  const os = host().getBuiltinModule('node:os');
  const parent = os.tmpdir();
  if (prefix === null) {
    // Hosts and containers may share the folder, but cannot see each other's processes.
    prefix = `seedraft-machine-${hexOf(hash64(`${os.hostname()} ${pidNamespace()}`).lo)}-`;
    removeOrphans(parent, prefix);
    host().once('exit', () => open.forEach(removeTemporaryDirectory));
  }
  const { mkdtempSync } = host().getBuiltinModule('node:fs');
  const directory = mkdtempSync(resolve(parent, `${prefix}${host().pid}-`));
  open.add(directory);
  return directory;
}

export function removeTemporaryDirectory(directory: string): void {
  open.delete(directory);
  try {
    host().getBuiltinModule('node:fs').rmSync(directory, { recursive: true, force: true });
  } catch {
    // Windows keeps a file that the class has left open. A later process removes it.
  }
}

/** Tells containers apart, but not hosts: outside containers, every Linux host has the same one. */
function pidNamespace(): string {
  try {
    return host().getBuiltinModule('node:fs').readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}

function removeOrphans(parent: string, own: string): void {
  const { readdirSync, lstatSync } = host().getBuiltinModule('node:fs');
  const { resolve } = host().getBuiltinModule('node:path');
  const pattern = new RegExp(`^${own}(\\d+)-\\w{6}$`);
  try {
    for (const name of readdirSync(parent)) {
      const pid = pattern.exec(name)?.[1];
      if (pid === undefined || isRunning(Number(pid))) continue;
      const directory = resolve(parent, name);
      if (lstatSync(directory).uid === (host().getuid?.() ?? 0))
        removeTemporaryDirectory(directory);
    }
  } catch {
    // The folder cannot be listed, or another process is removing the same directories.
  }
}

function isRunning(pid: number): boolean {
  try {
    host().kill(pid, 0);
    return true;
  } catch (thrown) {
    return (thrown as { readonly code?: string }).code !== 'ESRCH';
  }
}
