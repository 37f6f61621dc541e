/** Node for Windows under wine 8. It needs micromamba, and Debian's wine, wine64 and binutils. */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { shellWord } from '../../../packages/support/src/shell.ts';
import { ENVIRONMENT, type Platform, Started, tool } from './platform.ts';

const CTRL_C = '\x03';

/** `folder` keeps the installation for later runs. */
export function wine(folder: string): Platform {
  const [node, prefix] = [path.join(folder, 'node/node.exe'), path.join(folder, 'prefix')];
  const preload = path.join(folder, 'no-keep-alive.cjs');
  const env = {
    ...ENVIRONMENT,
    // wine's console has no title, and libuv aborts when it reads an empty one.
    NODE_OPTIONS: `--title=node --require Z:${preload}`,
    NODE_EXTRA_CA_CERTS: '',
    WINEPREFIX: prefix,
    WINEDEBUG: '-all',
    WINEDLLOVERRIDES: 'mscoree=;mshtml=;winemenubuilder.exe=',
  };
  if (!existsSync(preload)) {
    const source = [
      '--override-channels',
      '--channel=conda-forge',
      '--platform=win-64',
      '--no-deps',
    ];
    tool(folder, 'micromamba', 'create', '--yes', '--prefix=./node', ...source, 'nodejs=26');
    execFileSync('wine', ['winecfg', '-v', 'win10'], { env, stdio: 'ignore' });
    addProcessPrng(folder, path.join(prefix, 'drive_c/windows/system32'));
    // wine fails to connect a socket that has keep-alive.
    writeFileSync(
      preload,
      "require('net').Socket.prototype.setKeepAlive = Object.prototype.valueOf;",
    );
  }
  // Without a lasting server, wine would boot for each process.
  spawnSync('wineserver', ['--persistent'], { env, stdio: 'ignore' });
  process.on('exit', () => spawnSync('wineserver', ['--kill'], { env }));
  execFileSync('wine', ['wineboot'], { env, stdio: 'ignore' });

  return {
    npmFlags: ['--os=win32', '--cpu=x64'],
    // Node can write to wine's console but not to a pipe of the host, so `script` adds a terminal.
    start(cwd, args) {
      const command = `stty cols 500 rows 500; exec wine ${[node, ...args].map(shellWord).join(' ')}`;
      const flags = ['--quiet', '--flush', '--return', '--command', command, '/dev/null'];
      const child = spawn('script', flags, { cwd, env });
      return new Started(child, () => child.stdin.write(CTRL_C));
    },
  };
}

/** Go programs such as esbuild need this function, which wine has only under its earlier name. */
function addProcessPrng(folder: string, system: string): void {
  const library = 'bcryptprimitives.dll';
  const definition = [`LIBRARY ${library}`, 'EXPORTS', 'ProcessPrng=advapi32.SystemFunction036'];
  writeFileSync(path.join(folder, 'forward.def'), `${definition.join('\n')}\n`);
  tool(folder, 'as', '/dev/null', '-o', 'empty.o');
  tool(folder, 'objcopy', '--output-target=pe-x86-64', 'empty.o');
  const flags = ['-m', 'i386pep', '--shared', '--entry=0', '-o', path.join(system, library)];
  tool(folder, 'ld', ...flags, 'forward.def', 'empty.o');
}
