/** Compiles the sources in native/ at first use. */
import { spawnSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { fileURLToPath } from 'node:url';
import { keyOf } from '../../loader/cache-folder.ts';
import { ServerError } from '../frames.ts';
import { cached } from './cache.ts';

const SOURCES = fileURLToPath(new URL('../../../native', import.meta.url));

// Fortified headers define inline versions of the very functions that the library replaces.
const FLAGS = ['-std=gnu11', '-O2', '-D_GNU_SOURCE', '-U_FORTIFY_SOURCE'];
// The library changes the stack canary, which a protected function would take for an attack.
const LIBRARY_FLAGS = ['-shared', '-fPIC', '-fvisibility=hidden', '-fno-stack-protector'];

/** The sources of each product, by the start of their paths. */
const PRODUCTS = {
  driver: { sources: ['driver/', 'common/'], flags: [] },
  library: { sources: ['library/', 'common/'], flags: [...LIBRARY_FLAGS, '-ldl', '-pthread'] },
  frozen: { sources: ['frozen/', 'library/random.c'], flags: LIBRARY_FLAGS },
} as const;

type Product = keyof typeof PRODUCTS;

/** The paths of the compiled files, and a key that changes with any of them. */
export type Native = Readonly<Record<Product | 'key', string>>;

const CONTAINER =
  'Run seedraft in a Linux container, such as the image of deploy/fuzz.Dockerfile. Run folders replay on any system';

function assertPlatform(): void {
  const { platform, arch } = process;
  if (platform !== 'linux' || (arch !== 'x64' && arch !== 'arm64')) {
    throw new ServerError(
      `postgres() and redis() need 64-bit Linux, and this is ${platform} on ${arch}. ${CONTAINER}`,
    );
  }
  if (readFileSync('/proc/self/maps', 'latin1').includes('/ld-musl-')) {
    throw new ServerError(
      `postgres() and redis() need glibc, and this system has musl. ${CONTAINER}`,
    );
  }
}

function sourceFiles(): readonly string[] {
  const files = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' });
  return files.filter((file) => /\.[ch]$/.test(file)).sort();
}

/** Returns the compiler's messages. Throws ServerError if it fails. */
export function compile(product: Product, output: string, more: readonly string[] = []): string {
  const { sources, flags } = PRODUCTS[product];
  const files = sourceFiles().filter(
    (file) => file.endsWith('.c') && sources.some((start) => file.startsWith(start)),
  );
  const words = [...FLAGS, ...more, '-o', output, ...files, ...flags];
  const { status, stderr } = spawnSync(compiler(), words, { cwd: SOURCES, encoding: 'utf8' });
  if (status === 0) return stderr;
  throw new ServerError(
    `${compiler()} cannot compile ${SOURCES}. If headers are missing, install them: apt-get install gcc libc6-dev\n${stderr}`,
  );
}

function compiler(): string {
  return process.env.CC || 'cc';
}

/** Compiles the native parts. Throws ServerError on an unsupported system or without a compiler. */
export function buildNative(): Native {
  assertPlatform();
  const { status, stdout: version } = spawnSync(compiler(), ['--version'], { encoding: 'utf8' });
  if (status !== 0) {
    throw new ServerError(
      `postgres() and redis() need a C compiler, and \`${compiler()} --version\` fails. Install one (apt-get install gcc libc6-dev), or name it in the variable CC`,
    );
  }

  const texts = sourceFiles().map((file) => [file, readFileSync(path.join(SOURCES, file), 'utf8')]);
  const key = keyOf(texts, version, process.arch, FLAGS, PRODUCTS);
  const build = (product: Product): string =>
    cached(`${product}-${key}`, (output) => {
      // If the cache is not writable, this error says so, and the compiler's would not.
      writeFileSync(output, '');
      compile(product, output);
      // Under root another user loads the library.
      chmodSync(output, 0o755);
    });
  return { key, driver: build('driver'), library: build('library'), frozen: build('frozen') };
}
