/**
 * A page of the manual as one shell script, run in a folder of its own. pages.test.ts says what its
 * blocks mean.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../node/free-ports.ts';

export const TOP = fileURLToPath(new URL('../..', import.meta.url));

/** Milliseconds. A page that hangs is ended, with all that it has started. */
const LIMIT = 230_000;

/** vitest leaves installed packages as they are; of a linked one it must be told. */
const LINKED =
  'export default { test: { server: { deps: { external: [/\\/(packages\\/[a-z]+|sim)\\/dist\\//] } } } };\n';

export interface PageRun {
  readonly code: number;
  readonly output: string;
  /** Lines that the page shows as output, and that nothing printed. */
  readonly neverPrinted: readonly string[];
}

/** `page` is Markdown. The folder must not exist yet. */
export async function runPage(page: string, folder: string): Promise<PageRun> {
  const modules = path.join(folder, 'node_modules');
  const temporary = path.join(folder, '.tmp');
  mkdirSync(modules, { recursive: true });
  mkdirSync(temporary);
  // A link for each package, so that what writes into node_modules writes into the page's own.
  const house = path.join(TOP, 'node_modules');
  for (const name of readdirSync(house)) {
    symlinkSync(path.join(house, name), path.join(modules, name));
  }
  writeFileSync(path.join(folder, 'package.json'), '{ "private": true, "type": "module" }\n');
  writeFileSync(path.join(folder, 'vitest.config.js'), LINKED);
  const script = path.join(temporary, 'page');
  writeFileSync(script, scriptOf(await onFreePorts(page)));

  const child = spawn('bash', [script], {
    cwd: folder,
    env: {
      ...process.env,
      BASH_ENV: path.join(TOP, 'test/docs/shell.sh'),
      PAGE_FOLDER: folder,
      TMPDIR: temporary,
    },
    // The last one is held by whatever runs beside the page, and closes when all of that has ended.
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    detached: true,
    timeout: LIMIT,
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream!.setEncoding('utf8').on('data', (piece: string) => {
      output += piece;
    });
  }
  const closed = new Promise((resolve) => child.once('close', resolve));
  const code = await new Promise<number>((resolve) => {
    child.once('exit', (status) => resolve(status ?? -1));
  });
  try {
    process.kill(-child.pid!, 'SIGTERM');
  } catch {
    // Nothing runs beside it.
  }
  await closed;
  if (code === -1) output += `ended after ${LIMIT / 1000} s\n`;
  return { code, output, neverPrinted: neverPrinted(page, output) };
}

/** Figures and hashes may differ. */
function neverPrinted(page: string, output: string): string[] {
  const words = (text: string) => text.replaceAll(/[0-9a-f]{16}|\d+/g, '0').replaceAll(/\s+/g, ' ');
  const printed = words(output);
  return [...page.matchAll(/^```text output\n([\s\S]*?)^```$/gm)]
    .flatMap(([, block]) => block!.split('\n'))
    .filter((line) => !printed.includes(words(line)));
}

/**
 * Lines keep their numbers, so that bash names those of the page. A here-document ends where its
 * block does.
 */
function scriptOf(page: string): string {
  let block: 'shell' | 'text' | null = null;
  const lines = page.split('\n').map((line) => {
    if (line === '```') {
      const end = block === 'text' ? line : '';
      block = null;
      return end;
    }
    if (block === 'text') return line;
    if (block === 'shell') {
      return line.replace(/ +# exit (\d+)$/, ' && ended 0 $1 || ended $? $1');
    }
    const [, language, name = ''] = /^```(\w+)(?: (.+))?$/.exec(line) ?? [];
    if (language === undefined) return `# ${line}`;
    block = language === 'sh' && name === '' ? 'shell' : 'text';
    if (block === 'shell') return '';
    if (language === 'sh') return `${name} <<'\`\`\`'`;
    return name === '' || language === 'text' ? ": <<'```'" : `put ${name} <<'\`\`\`'`;
  });
  return lines.join('\n');
}

const PORT = /(?<=(?:127\.0\.0\.1|localhost):|-p |--port |[a-z]=)\d{4,5}\b/g;

/** Ports side by side stay so: what is given one port takes the next ones too. */
async function onFreePorts(page: string): Promise<string> {
  const named = [...new Set(page.match(PORT)?.map(Number))].toSorted((one, other) => one - other);
  const free = new Map<number, number>();
  let first = -Infinity;
  let firstFree = 0;
  for (const port of named) {
    if (port - first >= 10) {
      first = port;
      firstFree = await freePorts(20);
    }
    free.set(port, firstFree + port - first);
  }
  return page.replaceAll(PORT, (port) => String(free.get(Number(port))));
}
