/**
 * Times the commands of the testbed on the small projects in `projects/`: at the usual size, and
 * with ten times the state, the length of a run, and the rate of operations.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import { secondsOfEndedChildren } from '../campaigns/cpu-time.ts';
import { median } from '../rounds.ts';
import { type Settings, SIZES, scaled } from './feature.ts';
import type { Result } from './report.ts';

const PROJECTS = path.join(ROOT, 'test/bench/interfaces/projects');
const LIMIT_SECONDS = 20;
/** A difference of less than this share of the start-up is noise. */
const NOISE = 0.25;

/** Rows, simulated seconds, and operations in each of those seconds. */
interface Size {
  readonly state: number;
  readonly length: number;
  readonly operations: number;
}

/** What a command costs at this size is its start-up. */
const SMALLEST: Size = { state: 1, length: 2, operations: 20 };
const USUAL: Size = { state: 200, length: 4, operations: 100 };
const SUBJECTS: Readonly<Record<string, Size>> = {
  tables: USUAL,
  class: USUAL,
  replayed: USUAL,
  protocol: { ...USUAL, operations: 200 },
  service: { ...USUAL, operations: 40 },
};

interface Command {
  readonly program: 'seedraft' | 'vitest';
  readonly args: string;
  /** Whether it runs on the project with the bug. */
  readonly fails?: boolean;
  /** The only subject that has this command. */
  readonly subject?: string;
}

const FUZZ = 'fuzz load.json --seeds 1 --workers 1';
const FOLDER = 'runs/load-seed-1';
const PASSING_SEED: Command = { program: 'seedraft', args: FUZZ };
const FIRST_FAILURE: Command = { program: 'seedraft', args: FUZZ, fails: true };

/** `shrink` comes after `report`, which would show the shrunk run too. */
const COMMANDS: Readonly<Record<string, Command>> = {
  'passing seed': PASSING_SEED,
  search: { program: 'seedraft', args: 'run search.json --seed 1+search', subject: 'tables' },
  'first failure': FIRST_FAILURE,
  replay: { program: 'seedraft', args: `replay ${FOLDER}`, fails: true },
  explain: { program: 'seedraft', args: `explain ${FOLDER}`, fails: true },
  report: { program: 'seedraft', args: `report ${FOLDER}`, fails: true },
  shrink: { program: 'seedraft', args: `shrink ${FOLDER} --runs 10 --for 1h`, fails: true },
  property: { program: 'vitest', args: 'run --testTimeout 0' },
};

/** A pass, and a violation. */
const GOOD_EXITS = [0, 10];
const DIMENSIONS = ['state', 'length', 'operations'] as const;

/** `rounds` is null for a smoke test, which runs each command once, on the smallest project. */
export function benchTestbed(settings: Settings, wanted: RegExp, rounds: number | null): Result[] {
  return Object.entries(SUBJECTS).flatMap(([subject, usual]) => {
    const projects = new Projects(settings, subject, rounds ?? 1);
    const size = {
      ...usual,
      state: scaled(settings, usual.state),
      operations: scaled(settings, usual.operations),
    };

    return Object.entries(COMMANDS).flatMap(([what, command]) => {
      const name = `${subject} project: ${what}`;
      if ((command.subject ?? subject) !== subject) return [];
      const chosen = DIMENSIONS.filter((grows) => wanted.test(`${name}, with more ${grows}`));

      return chosen.map((grows): Result => {
        // The first command fills the caches.
        projects.seconds({ ...SMALLEST, state: 2 }, PASSING_SEED);
        const startUp = projects.seconds(SMALLEST, command);
        const seconds = (rounds === null ? [] : SIZES).map((factor) =>
          projects.seconds({ ...size, [grows]: factor * size[grows] }, command),
        );
        const net = seconds.map((one) => Math.max(NOISE * startUp, one - startUp));
        const all = [startUp, ...seconds].map((one) => one.toFixed(1)).join(', ');
        console.error(`${name}, with more ${grows}: ${all} s`);
        return {
          name,
          grows,
          isProportional: grows !== 'state',
          isStopped: seconds.includes(LIMIT_SECONDS),
          peerName: null,
          ours: rounds === null ? [startUp] : net,
          peer: [],
        };
      });
    });
  });
}

/** The copies of one subject's project, one for each size, with the bug and without. */
class Projects {
  readonly #settings: Settings;
  readonly #subject: string;
  readonly #rounds: number;
  readonly #measured = new Map<string, number>();

  constructor(settings: Settings, subject: string, rounds: number) {
    this.#settings = settings;
    this.#subject = subject;
    this.#rounds = rounds;
  }

  /** The median CPU time of the whole command, or the limit if it was stopped. */
  seconds(size: Size, command: Command): number {
    const { fails = false, args } = command;
    const name = [this.#subject, ...Object.values(size), fails ? 'failing' : 'passing'].join('-');
    const folder = path.join(this.#settings.folder, name);
    if (!existsSync(folder)) this.#write(folder, size, fails);

    return this.#measured.getOrInsertComputed(`${name} ${args}`, () => {
      if (args.includes(FOLDER)) {
        this.seconds(size, FIRST_FAILURE);
        if (!existsSync(path.join(folder, FOLDER))) return LIMIT_SECONDS;
      }
      return median(Array.from({ length: this.#rounds }, () => this.#run(folder, command)));
    });
  }

  #write(folder: string, size: Size, fails: boolean): void {
    const { state: rows, length: seconds, operations: rate } = size;
    // About half of the operations are writes, so the bug shows in the second half of the run.
    const failsAfter = fails ? Math.ceil(0.35 * rate * seconds) : Number.MAX_SAFE_INTEGER;
    const isService = this.#subject === 'service';
    // `scenarios` generates none for a service, so its test runs seeds of the scenario.
    const test = isService ? 'service-test.js' : 'property.js';
    const scenario = {
      name: 'load',
      workload: { clients: 10, rate, for: `${seconds}s` },
      ...(!isService && {
        cluster: { voters: 3 },
        faults: [{ at: `${seconds / 4}s`, crash: 'n2', restart: '200ms' }],
      }),
    };
    const { build } = this.#settings;
    // Vitest would transform a linked package, unlike an installed one.
    const vitest = `{ include: ['${test}'], server: { deps: { external: [/[/]dist[/]/] } } }`;
    const files = {
      'package.json': '{ "type": "module" }',
      'load.json': JSON.stringify(scenario),
      'search.json': JSON.stringify({
        name: 'search',
        swarm: 'machine',
        workload: { for: `${(seconds * rate) / 2}ms` },
      }),
      'size.js': `export const ROWS = ${rows}, SECONDS = ${seconds}, RATE = ${rate}, FAILS_AFTER = ${failsAfter};`,
      'vitest.config.js': `export default { test: ${vitest} };`,
    };

    cpSync(PROJECTS, folder, { recursive: true });
    cpSync(path.join(folder, `${this.#subject}.js`), path.join(folder, 'seedraft.config.js'));
    for (const [file, text] of Object.entries(files)) writeFileSync(path.join(folder, file), text);
    mkdirSync(path.join(folder, 'node_modules'));
    symlinkSync(build, path.join(folder, 'node_modules/seedraft'));
    for (const name of ['zod', 'vitest', 'fast-check'])
      symlinkSync(path.join(build, 'node_modules', name), path.join(folder, 'node_modules', name));
  }

  #run(folder: string, command: Command): number {
    const { program, args, fails = false } = command;
    const file =
      program === 'vitest' ? 'vitest/vitest.mjs' : 'seedraft/packages/seedraft/bin/seedraft.js';
    const cache = path.join(this.#settings.folder, 'cache');
    mkdirSync(cache, { recursive: true });

    const before = secondsOfEndedChildren();
    const { status, stdout, stderr, error } = spawnSync(
      'prlimit',
      [`--cpu=${LIMIT_SECONDS}`, process.execPath, `node_modules/${file}`, ...args.split(' ')],
      {
        cwd: folder,
        env: { PATH: process.env.PATH, XDG_CACHE_HOME: cache, TMPDIR: cache },
        encoding: 'utf8',
        maxBuffer: Infinity,
      },
    );
    if (error !== undefined) throw error;
    const seconds = secondsOfEndedChildren() - before;

    const expected = args === FUZZ ? [fails ? 10 : 0] : GOOD_EXITS;
    if (expected.includes(status!)) return seconds;
    // The kernel enforces the limit by a clock of its own, which may be ahead.
    if (seconds > 0.8 * LIMIT_SECONDS) return LIMIT_SECONDS;
    throw new Error(`${program} ${args} exited with ${status} in ${folder}:\n${stdout}${stderr}`);
  }
}
