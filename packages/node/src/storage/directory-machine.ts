/** Keeps a machine away from the data directory of another one. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import {
  declaringChange,
  describeCommand,
  describeMachine,
  identityOfDefinition,
  isDefinition,
  labelOf,
  type MachineIdentity,
  type RecoveredMember,
  readIdentity,
  recordOf,
  whyNotContinue,
} from '../../../replica/src/index.ts';
import {
  inspectDirectory,
  machineRecordFile,
  readMachineMark,
  readMachineRecord,
  refusalOf,
  writeMachineMark,
  writeMachineRecord,
} from '../../../store/src/level/index.ts';
import { REPLAY_FILE } from './replay-file.ts';
import type { Opening, StorageRefusal } from './storage.ts';

/** The machine of a directory, or null if its record is damaged. Throws errors of the file system. */
export function machineOfDirectory(directory: string): MachineIdentity | null {
  const record = readMachineRecord(directory);
  return record === null ? identityOfDefinition(readMachineMark(directory)) : readIdentity(record);
}

/**
 * Opens a directory for a machine, and records that it belongs to it. The record is compared before
 * `open`, which may repair files.
 */
export async function openFor(
  own: MachineIdentity,
  directory: string,
  open: () => Promise<Opening>,
): Promise<Opening> {
  let owner: MachineIdentity | null;
  try {
    owner = machineOfDirectory(directory);
  } catch (thrown) {
    return refusalOf(thrown, directory);
  }
  if (owner === null) {
    return mismatch(
      `${machineRecordFile(directory)} is damaged, so it is unknown which state machine the data belongs to. Delete that file, and start the member with the state machine that wrote the data.`,
    );
  }
  const isUnmarked = owner.kind === 'unknown' && own.previous !== labelOf(owner);
  // 0.10.0 names no class, but the store never writes this file.
  if (isUnmarked && own.kind === 'store' && existsSync(path.join(directory, REPLAY_FILE))) {
    return mismatch(
      `The data in ${directory} belongs to a class, not to the key-value store. To run that class, give it as --machine FILE (machine of createNode). ${declaringChange(owner)}`,
    );
  }
  const why = owner.kind === 'unknown' ? null : whyNotContinue(owner, own);
  if (why !== null && !isUnused(directory)) return mismatch(`The data in ${directory} ${why}`);

  const opened = await open();
  if (opened.outcome !== 'open') return opened;
  const opening = { ...opened, onReplayDiffers: () => void recordMachine(directory, owner) };
  const { recovered } = opening;
  let refusal: StorageRefusal | null;
  if (isUnmarked && isDefinition(own) && hasState(recovered)) {
    refusal = mismatch(
      `${directory} holds data of ${describeMachine(owner)}, not of ${describeMachine(own)}. Name another directory. Only if this definition did write the data, and the directory has lost its files machine-*, add \`--previous-machine unknown\` (previousMachine of createNode).`,
    );
  } else if (recovered.core.snapshot !== null && recovered.rows === undefined) {
    // A machine that fails at the snapshot must not take the directory from the right one.
    return { ...opening, onRestored: () => recordMachine(directory, own) };
  } else refusal = recordMachine(directory, own);
  if (refusal === null) return opening;
  await opening.close();
  return refusal;
}

/** Writes only what has changed. */
export function recordMachine(directory: string, own: MachineIdentity): StorageRefusal | null {
  const { name, kind } = own;
  const mark = isDefinition(own)
    ? { name, ...(kind === 'tables' && { hasTables: true as const }) }
    : null;
  return writeMachineMark(directory, mark) ?? writeMachineRecord(directory, recordOf(own));
}

/** An initial member whose peers have refused its machine has stored nothing, and may get another. */
function isUnused(directory: string): boolean {
  const inspection = inspectDirectory(directory);
  if (inspection.outcome !== 'found') return inspection.outcome === 'empty';
  const core = inspection.verdict === 'intact' ? inspection.member?.core : undefined;
  return core?.snapshot === null && core.entries.length === 0;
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
