#!/usr/bin/env node
// Run after `npm install`. Adds the optional platform packages of native tools to both lockfiles
// where the registry in use lacks them, because `npm ci` refuses a lockfile without them. The
// entries have no URLs; packages of other platforms are never downloaded.
import { readFileSync, writeFileSync } from 'node:fs';

const LOCK_FILES = ['package-lock.json', '.config/dev-tools/package-lock.json'];

const OS = [
  'android',
  'darwin',
  'freebsd',
  'linux',
  'openharmony',
  'win32',
  'sunos',
  'aix',
  'netbsd',
  'openbsd',
];
const CPU = [
  'arm64',
  'x64',
  'ia32',
  'arm',
  'ppc64',
  'riscv64',
  's390x',
  'loong64',
  'mips64el',
  'wasm32',
];

/**
 * Reads the platform from a name such as `@biomejs/cli-linux-x64-musl`. Returns null if the name
 * has none.
 */
function platformOf(name) {
  const words = name.split(/[/-]/);
  const os = OS.filter((word) => words.includes(word));
  const cpu = CPU.filter((word) => words.includes(word));
  if (cpu.length === 0) return null;
  const libc = words.some((word) => word.startsWith('musl')) ? ['musl'] : ['glibc'];
  const isLinux = os[0] === 'linux' && words.some((word) => /^(gnu|musl)/.test(word));
  return { cpu, ...(os.length > 0 && { os }), ...(isLinux && { libc }) };
}

function complete(file) {
  const lock = JSON.parse(readFileSync(file, 'utf8'));
  let added = 0;
  for (const entry of Object.values(lock.packages)) {
    for (const [name, version] of Object.entries(entry.optionalDependencies ?? {})) {
      const key = `node_modules/${name}`;
      const platform = platformOf(name);
      if (lock.packages[key] !== undefined || platform === null || !/^\d/.test(version)) continue;
      lock.packages[key] = {
        version,
        ...(entry.dev && { dev: true }),
        optional: true,
        ...platform,
      };
      added += 1;
    }
  }
  lock.packages = Object.fromEntries(
    Object.entries(lock.packages).sort(([a], [b]) => a.localeCompare(b, 'en')),
  );
  writeFileSync(file, `${JSON.stringify(lock, null, 2)}\n`);
  return added;
}

for (const name of LOCK_FILES)
  console.log(`${name}: ${complete(new URL(`../${name}`, import.meta.url))} added`);
