/**
 * Keeps a machine away from the data of another one. It would apply the log as unknown commands,
 * and its next snapshot would replace the state.
 */
import {
  describeCommand,
  HAS_NO_TABLES,
  HAS_TABLES,
  type RecoveredMember,
} from '../../../replica/src/index.ts';
import {
  type MachineMark,
  machineMarkFile,
  readMachineMark,
  refusalOf,
  writeMachineMark,
} from '../../../store/src/level/index.ts';
import type { Opening, StorageRefusal } from './storage.ts';

/** A machine of `defineMachine`, or null for any other. */
type Machine = MachineMark | null;

/** Whether `own` may continue with the data of `owner`. An unnamed machine may get a name. */
export function mayContinue(owner: Machine, own: Machine): boolean {
  if (owner === null || own === null) return owner === own;
  return owner.hasTables === own.hasTables && (owner.name === null || owner.name === own.name);
}

/** Completes a sentence about the data of `owner`, if the two differ only in having tables. */
export function tablesMismatch(owner: Machine, own: Machine): string | null {
  if (owner === null || own === null || owner.hasTables === own.hasTables) return null;
  if (owner.name !== null && owner.name !== own.name) return null;
  return owner.hasTables ? HAS_TABLES : HAS_NO_TABLES;
}

export function describeMachine(machine: Machine): string {
  if (machine === null) return 'the key-value store or a class';
  return machine.name === null ? 'a definition without a name' : `the machine ${machine.name}`;
}

export const GIVE_MACHINE = '--machine FILE, or machine in createNode';

/** Opens a directory for a machine. A mark is checked before `open`, which may repair files. */
export async function openFor(
  own: Machine,
  directory: string,
  open: () => Promise<Opening>,
): Promise<Opening> {
  let owner: Machine;
  try {
    owner = readMachineMark(directory);
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
  const ofTables = tablesMismatch(owner, own);
  if (ofTables !== null) return mismatch(`The data in ${directory} ${ofTables}.`);
  if (owner !== null && !mayContinue(owner, own)) {
    return mismatch(
      `${directory} belongs to ${describeMachine(owner)}, not to ${describeMachine(own)}. Start it with the state machine that wrote the data (${GIVE_MACHINE}), or name another directory.`,
    );
  }

  const opening = await open();
  if (opening.outcome !== 'open' || own === null || own.name === owner?.name) return opening;

  const refusal =
    owner === null && hasState(opening.recovered)
      ? mismatch(
          `${directory} holds data of ${describeMachine(null)}, not of ${describeMachine(own)}. Name another directory. If this state machine did write the data, create the empty file ${machineMarkFile(directory, own)}`,
        )
      : writeMachineMark(directory, own);
  if (refusal === null) return opening;
  await opening.close();
  return refusal;
}

function hasState({ core: { snapshot, entries } }: RecoveredMember): boolean {
  const kinds = ['command', 'batch'];
  return (
    snapshot !== null || entries.some((entry) => kinds.includes(describeCommand(entry)?.kind ?? ''))
  );
}

function mismatch(sentence: string): StorageRefusal {
  return { outcome: 'refused', code: 'IDENTITY_MISMATCH', sentence };
}
