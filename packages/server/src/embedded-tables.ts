/**
 * What `createNode` adds for a definition with tables: a way to reload it after a hard stop, and a
 * record of the work in which the process ends. Unlike `serve`, it follows no callbacks, which
 * would slow down every promise of the program, and it never kills the process.
 */
import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { messageOf } from '../../codec/src/index.ts';
import type { StateMachine } from '../../replica/src/index.ts';
import { UsageError } from '../../support/src/index.ts';
import type { MemberOptions } from './member-options.ts';
import type { ReadOptions } from './read-node-options.ts';

export interface EmbeddedTables {
  readonly options: Pick<
    MemberOptions,
    'machine' | 'codeTracer' | 'reloadMachine' | 'continuesAfterHardStop'
  >;
  stop(): Promise<void>;
}

const LINE = "machineFile: new URL('./machine.ts', import.meta.url)";

/** Throws UsageError. */
export async function embedTables(given: ReadOptions): Promise<EmbeddedTables> {
  const { machineFile, afterHardStop, peers = [], join, ticket } = given;
  const continuesAfterHardStop = afterHardStop === 'continue';
  const hasPeers = peers.length > 0 || join !== undefined || ticket !== undefined;
  // One slow query would otherwise stop each member in turn.
  if (machineFile === undefined && !continuesAfterHardStop && (hasPeers || afterHardStop))
    throw new UsageError(
      `A handler that runs for too long is terminated, which can leave its libraries half updated, so this member needs a way to reload its definition. Add the option \`${LINE}\`, with the file whose default export is the definition. To go on with such libraries instead, and risk wrong rows, add \`afterHardStop: 'continue'\`.`,
    );
  // In the simulator, code takes no time.
  if (process.env.SEEDRAFT_SIMULATION !== undefined) return { options: {}, stop: async () => {} };

  const reloads = machineFile !== undefined && !continuesAfterHardStop;
  const ownCopy = reloads ? await loadOwnCopy(machineFile, given.machine!) : {};
  const { LongRuns } = await import('./serve/user-code/long-runs.ts');
  const { Origins } = await import('./serve/user-code/origins.ts');
  const longRuns = new LongRuns(given.data, null);
  await longRuns.ready;
  const origins = new Origins({ followsCallbacks: false });
  const begin = (): void => {
    longRuns.begin();
    origins.observer = longRuns;
  };
  const { around, leave } = origins;
  const codeTracer = { around, leave, begin, problems: () => new Map(), ends: longRuns.ends };
  return {
    options: { ...ownCopy, continuesAfterHardStop, codeTracer },
    stop: () => longRuns.stop(),
  };
}

/**
 * The member runs modules of its own from the start. A hard stop then damages neither the program
 * nor its other members, and a reload changes nothing that the program has set.
 */
async function loadOwnCopy(
  machineFile: string | URL,
  machine: () => StateMachine,
): Promise<Pick<MemberOptions, 'machine' | 'reloadMachine'>> {
  const isUrl = typeof machineFile !== 'string' || machineFile.startsWith('file:');
  const file = isUrl ? fileURLToPath(machineFile) : machineFile;
  if (isProgram(file))
    throw new UsageError(
      `machineFile: ${file} is the program itself, which each reload would run again. Move the definition into a file of its own, as its default export, and name that file.`,
    );
  const { compileMachine } = await import('./load-machine.ts');
  const { create, reload } = await compileMachine(file, 'machineFile');
  try {
    machine().evaluation!.replaceCode(create());
  } catch (thrown) {
    throw new UsageError(
      `machineFile: ${file} exports another definition than the option machine (${messageOf(thrown)}). Name the file from which you import that one.`,
    );
  }
  return { machine: create, reloadMachine: reload };
}

function isProgram(file: string): boolean {
  try {
    return realpathSync(file) === realpathSync(process.argv[1]!);
  } catch {
    // The loader reports a missing file.
    return false;
  }
}
