/** `--machine FILE`, for the commands that start members or make their directories. */
import type { TableMachine } from '../../../../machine/src/index.ts';
import type { LoadedMachine } from '../../../../server/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';

export interface MachineFlag {
  readonly machine?: string;
}

export interface PreviousMachineFlag {
  readonly previousMachine?: string;
}

export function addPreviousMachineOption(command: CliCommand): CliCommand {
  return command.option(
    '--previous-machine <text>',
    'declare that --machine continues the data of another state machine, as for serve',
  );
}

/** Loads the machine of the flag or of SEEDRAFT_MACHINE. Null is the key-value store. */
export async function givenMachine(flags: MachineFlag): Promise<LoadedMachine | null> {
  const file = flags.machine ?? process.env.SEEDRAFT_MACHINE;
  if (file === undefined) return null;
  const { loadMachine } = await import('../../../../server/src/load-machine.ts');
  return loadMachine(file);
}

/** Like `givenMachine`, but creates it. Throws UsageError unless it has tables. */
export async function givenTables(flags: MachineFlag): Promise<TableMachine | null> {
  const loaded = await givenMachine(flags);
  if (loaded === null) return null;
  const machine = loaded.create();
  if (machine.evaluation !== undefined) return machine as TableMachine;
  throw new UsageError(
    `${loaded.file} has no tables: give a definition with table() in its state.`,
  );
}

/** The flag for a printed `serve`, with a placeholder if the data needs a file that is unknown. */
export function machineWords(loaded: LoadedMachine | null, isNeeded: boolean): string[] {
  return loaded === null && !isNeeded ? [] : ['--machine', loaded?.file ?? 'FILE'];
}
