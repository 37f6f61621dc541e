/** Runs a program of a server's `setup`, in a simulation without faults that has only these two. */
import { defineScenario, scenarioToPlan } from '../../../../sim/src/index.ts';
import type { ProjectProgram } from '../loader/program.ts';
import { ServerError } from '../servers/frames.ts';
import type { ServerProgram } from '../servers/machine.ts';
import { SETUP_EPOCH } from '../servers/real/setup-session.ts';
import { EPOCH_MS } from '../shims/realm/date.ts';
import { FailedConnections } from './causes/connections.ts';
import { drive } from './drive.ts';
import { ProgramWorld } from './world.ts';

export interface SetupRun {
  /** The server's key in the config. */
  readonly name: string;
  readonly server: ServerProgram;
  /** The program's file, as written in the config. */
  readonly file: string;
  readonly program: ProjectProgram;
  readonly env: Readonly<Record<string, string>>;
  readonly sharedLocalhost: boolean | undefined;
}

const TIME_LIMIT = 600_000_000;
const SHOWN_LINES = 20;

/** Ends with a clean shutdown of the server. Throws ServerError if the program fails. */
export async function runSetupProgram({
  name,
  server,
  file,
  program,
  env,
  sharedLocalhost,
}: SetupRun): Promise<void> {
  const codes = new Map<string, number>();
  const machine = (host: string) => ({
    name: host,
    extras: () => ({ SEEDRAFT: { expose: () => {} } }),
    ended: (code: number) => void codes.set(host, code),
  });
  const scenario = defineScenario({ name: 'setup', workload: { kind: 'none', for: '1s' } });
  const world = new ProgramWorld({
    plan: { ...scenarioToPlan(scenario, '1'), bytes: false },
    hosts: [
      { ...machine(`${name}-1`), program: server, env: {} },
      { ...machine('setup'), program, env, ends: true },
    ],
    keepChoices: false,
    sharedLocalhost,
  });
  for (const host of world.members) {
    host.isSupervised = false;
    host.wallOffset = SETUP_EPOCH - EPOCH_MS * 1000;
  }
  world.timeLimit = Infinity;
  const connections = new FailedConnections(world);
  world.start([]);

  const failure = (problem: string): ServerError => {
    const lines = world.printed.slice(-SHOWN_LINES).map(({ host, line }) => `\n${host}: ${line}`);
    // The program may have caught a refusal, and failed for that reason.
    const limits = [...world.limits.keys()].filter((limit) => !problem.includes(limit));
    const notes = [...limits, ...connections.notes()].map((note) => `\nnote: ${note}`);
    return new ServerError(`the setup ${file} ${problem}${[...lines, ...notes].join('')}`);
  };
  let isStopping = false;
  const step = (): boolean | null => {
    if (codes.get('setup') === 0 && !isStopping) {
      isStopping = true;
      world.member(1).signal('SIGTERM');
    }
    const isMet = (): boolean => codes.size > Number(isStopping);
    const hasEnded = world.advance({ until: TIME_LIMIT, isMet });
    return hasEnded && codes.get('setup') === 0 && !isStopping ? null : hasEnded;
  };

  const hasEnded = await drive(world, step).catch((error: Error) => {
    throw failure(`failed: ${error.message}`);
  });
  if (!hasEnded) {
    throw failure(
      `still runs after ${TIME_LIMIT / 1e6} virtual seconds. Let the program close its connections when its work is done, so that it exits`,
    );
  }
  for (const [host, code] of codes)
    if (code !== 0) throw failure(`failed: ${host} ended with code ${code}`);
}
