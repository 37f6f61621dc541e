/** The package managers, each as a platform that installs and starts seedraft. */
import { spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { ENVIRONMENT, type Platform, Started, tool } from './platform.ts';
import { BIN } from './project.ts';

export interface Manager {
  /** The npm package that has the program, or null for npm itself. */
  readonly from: string | null;
  readonly program: string;
  readonly adds: readonly string[];
  readonly runs: readonly string[];
  /** Yarn 4 needs a host even in a file URL, where git ignores it. */
  readonly gitHost?: string;
  /** The settings that the manual asks for, by file. */
  settings(source: string): Readonly<Record<string, string>>;
}

const yarn4 = (nodeLinker: string): Manager => ({
  from: '@yarnpkg/cli-dist@4.19.0',
  program: 'yarn',
  adds: ['add'],
  runs: [],
  gitHost: '127.0.0.1',
  settings: (source) => ({
    '.yarnrc.yml': JSON.stringify({
      nodeLinker,
      npmRegistryServer: tool('.', 'npm', 'config', 'get', 'registry').trim(),
      approvedGitRepositories: [source.replace(/^git\+|#.*/g, '')],
      // Yarn would otherwise take older versions than npm, and the replays need the same code.
      npmMinimalAgeGate: 0,
      enableTelemetry: false,
    }),
  }),
});

export const MANAGERS: Readonly<Record<string, Manager>> = {
  npm: {
    from: null,
    program: 'npm',
    adds: ['add', '--no-audit'],
    runs: ['exec', '--no', '--'],
    settings: () => ({}),
  },
  pnpm: {
    from: 'pnpm@12.30.1',
    program: 'pnpm',
    adds: ['add'],
    runs: ['exec'],
    settings: (source) => ({
      'pnpm-workspace.yaml': JSON.stringify({
        minimumReleaseAge: 0,
        allowBuilds: {
          'cbor-extract': false,
          'classic-level': false,
          esbuild: false,
          ...(source.startsWith('git') && { [`seedraft@${source}`]: true }),
        },
      }),
    }),
  },
  'yarn-1': {
    from: 'yarn@1.22.22',
    program: 'yarn',

    // On a busy host, unpacking makes its downloads time out.
    adds: ['add', '--network-timeout', '600000'],
    runs: [],
    settings: () => ({}),
  },
  'yarn-4': yarn4('node-modules'),
  'yarn-pnp': yarn4('pnp'),
};

/** A library in CommonJS, whose path a bundler would keep. */
const LIBRARY = 'ms@2.1.3';

/**
 * `bin` is the folder of the manager's program. Other arguments than seedraft's go to the manager.
 */
export function platformOf(
  { program, adds, runs, settings }: Manager,
  bin: string,
  source: string,
): Platform {
  const env = { ...ENVIRONMENT, PATH: `${bin}${path.delimiter}${process.env.PATH}` };
  return {
    npmFlags: [],
    install(cwd) {
      for (const [name, text] of Object.entries(settings(source)))
        writeFileSync(path.join(cwd, name), text);
      const words = [...adds, `seedraft@${source}`, 'zod@^4', LIBRARY];
      const { status, output } = spawnSync(program, words, { cwd, env, encoding: 'utf8' });
      if (status !== 0) throw new Error(`${program} ${words.join(' ')}:\n${output.join('')}`);
    },
    start(cwd, args) {
      const words = args[0] === BIN ? [...runs, 'seedraft', ...args.slice(1)] : args;
      const child = spawn(program, words, { cwd, env, detached: true });
      // A terminal sends Ctrl-C to the whole process group.
      const interrupt = (): void => void process.kill(-child.pid!, 'SIGINT');
      process.prependListener('exit', interrupt);
      child.on('close', () => process.off('exit', interrupt));
      return new Started(child, interrupt);
    },
  };
}
