/**
 * Runs a page of the manual as one shell script, in its own folder. pages.system.test.ts defines
 * what the blocks mean.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../mutants/root.ts';
import { freePorts } from '../node/free-ports.ts';

export const TOP = ROOT;

export const OUTPUT_BLOCK = /^(```text output(?: (head|tail))?)\n[\s\S]*?^```$/gm;
/** The script prints these control characters before each command, and at each output block. */
const COMMAND_MARK = '\x1e';
const OUTPUT_MARK = '\x1f';

/** A page that hangs is killed after this time, with everything that it has started. */
const TIMEOUT_MS = 470_000;

/** vitest transforms linked packages, unlike installed ones, unless they are marked external. */
export const LINKED =
  'export default { test: { server: { deps: { external: [/\\/(packages\\/[a-z]+|sim)\\/dist\\//] } } } };\n';

export interface PageRun {
  readonly code: number;
  readonly output: string;
  /** The page with the actual output in its output blocks. */
  readonly updated: string;
}

/** `page` is Markdown. The folder is created if needed. */
export async function runPage(page: string, folder: string): Promise<PageRun> {
  const modules = path.join(folder, 'node_modules');
  mkdirSync(modules, { recursive: true });
  // Packages are linked one by one, so that writes into node_modules stay in the page's folder.
  const installed = path.join(TOP, 'node_modules');
  for (const name of readdirSync(installed)) {
    symlinkSync(path.join(installed, name), path.join(modules, name));
  }
  writeFileSync(path.join(folder, 'package.json'), '{ "private": true, "type": "module" }\n');
  writeFileSync(path.join(folder, 'vitest.config.js'), LINKED);
  return runBlocks(page, folder);
}

/**
 * Runs the code blocks of a manual page, in a folder where the packages they need are installed.
 */
export async function runBlocks(page: string, folder: string): Promise<PageRun> {
  const temporary = path.join(folder, '.tmp');
  mkdirSync(temporary, { recursive: true });
  const script = path.join(temporary, 'page');
  writeFileSync(script, scriptOf(await onFreePorts(withShortCampaigns(page))));

  const child = spawn('bash', [script], {
    cwd: folder,
    env: {
      ...process.env,
      BASH_ENV: path.join(TOP, 'test/docs/shell.sh'),
      PAGE_FOLDER: folder,
      TMPDIR: temporary,
    },
    // Background processes inherit the last pipe, so it closes only when all of them have exited.
    stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    detached: true,
    timeout: TIMEOUT_MS,
  });

  let output = '';
  let stdout = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream!.setEncoding('utf8').on('data', (piece: string) => {
      output += piece.replaceAll(COMMAND_MARK, '').replaceAll(OUTPUT_MARK, '');
      if (stream === child.stdout) stdout += piece;
    });
  }
  const closed = new Promise((resolve) => child.once('close', resolve));
  const code = await new Promise<number>((resolve) => {
    child.once('exit', (status) => resolve(status ?? -1));
  });

  try {
    process.kill(-child.pid!, 'SIGTERM');
  } catch {
    // No background process is left.
  }
  await closed;
  if (code === -1) output += `ended after ${TIMEOUT_MS / 1000} s\n`;
  return { code, output, updated: withOutput(page, stdout) };
}

/** Replaces the contents of each output block by what the command before it printed. */
function withOutput(page: string, stdout: string): string {
  const outputs = stdout.split(OUTPUT_MARK).map((text) => text.split(COMMAND_MARK).at(-1)!.trim());
  return page.replaceAll(OUTPUT_BLOCK, (_, fence: string, part: string | undefined) => {
    const whole = outputs.shift() ?? '';
    const parts = { head: whole.split('\n\n')[0], tail: whole.split('\n').at(-1) };
    return `${fence}\n${part === undefined ? whole : parts[part as keyof typeof parts]}\n\`\`\``;
  });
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
      const command = line.replace(/ +# exit (\d+)$/, ' && ended 0 $1 || ended $? $1');
      return `printf '${COMMAND_MARK}'; ${command}`;
    }
    const [, language, name = ''] = /^```(\w+)(?: (.+))?$/.exec(line) ?? [];
    if (language === undefined) return `# ${line}`;
    block = language === 'sh' && name === '' ? 'shell' : 'text';
    if (block === 'shell') return '';
    if (language === 'sh') return `${name} <<'\`\`\`'`;
    if (language === 'diff') return `apply ${name} <<'\`\`\`'`;
    if (name.startsWith('output')) return `printf '${OUTPUT_MARK}' <<'\`\`\`'`;
    return name === '' || language === 'text' ? ": <<'```'" : `put ${name} <<'\`\`\`'`;
  });
  return lines.join('\n');
}

const SHORT_MACHINE = path.join(TOP, 'test/docs/short-machine.yaml');
/**
 * Matches a page's `seedraft fuzz` command for the scenario `machine`, if it is expected to pass
 * and the page does not show its output.
 */
const PASSING_CAMPAIGN =
  /(?<=^npx seedraft fuzz)( machine)?(?=( --config \S+)? --seeds 1\n```\n(?!\n```text output))/gm;

/**
 * Makes the commands that PASSING_CAMPAIGN matches use a shorter scenario, since one seed of the
 * real one takes half a minute. Only the soak tests run them unchanged.
 */
const withShortCampaigns = (page: string): string =>
  process.env.SEEDRAFT_PROPERTIES === undefined
    ? page.replaceAll(PASSING_CAMPAIGN, ` '${SHORT_MACHINE}'`)
    : page;

const PORT = /(?<=(?:127\.0\.0\.1|localhost):|-p |--port |[a-z]=)\d{4,5}\b/g;

/**
 * Keeps consecutive ports consecutive, since `cluster up` also uses the ports after a given one.
 */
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
