/**
 * Combines pending operations into one batch: a group record for its persists and seals, snapshot
 * chunks, and deletions that are now safe. One batch costs one fsync. A batch always builds on the
 * state that the previous batch made durable.
 */
import type {
  Configuration,
  HardState,
  Index,
  Persist,
  SnapshotMetadata,
} from '../../../core/src/index.ts';
import type { Base } from '../format/base.ts';
import { encodeBase } from '../format/base.ts';
import { encodeChunk } from '../format/chunk.ts';
import type { Batch, Put } from '../format/engine.ts';
import { encodeGroup, type Group, hashOfGroup, type LogChange } from '../format/group.ts';
import { baseKey, chunkKey } from '../format/keys.ts';
import { type Chain, lastIndexAfter } from './chain.ts';

export type Operation =
  | { readonly kind: 'persist'; readonly write: Persist }
  | {
      readonly kind: 'chunk';
      readonly id: string;
      readonly offset: number;
      readonly bytes: Uint8Array;
      /**
       * The offset to report when durable. It is null for all chunks of a writeSnapshot but the
       * last.
       */
      readonly end: number | null;
    }
  | {
      readonly kind: 'seal';
      readonly metadata: SnapshotMetadata;
      readonly compactTo: number;
      readonly storedFrom: Index;
    }
  | { readonly kind: 'bootstrap'; readonly configuration: Configuration };

/** A batch that is being written, with the changes to apply and report once it is durable. */
export interface PendingBatch {
  readonly operations: readonly Operation[];
  readonly batch: Batch;
  /** The group record, or null if there are only snapshot chunks and deletions. */
  readonly group: { readonly group: Group; readonly hash: ReturnType<typeof hashOfGroup> } | null;
  /** The new base in this batch, or null. */
  readonly base: Base | null;
}

export interface Housekeeping {
  /** Keys that can be deleted now. */
  readonly deletes: readonly string[];
  /** A new base to write now. The groups that it makes unnecessary are deleted by a later batch. */
  readonly base: Base | null;
}

export function buildBatch(
  operations: readonly Operation[],
  chain: Chain,
  incarnation: string,
  { deletes, base }: Housekeeping,
): PendingBatch {
  const puts: Put[] = [];
  const { steps, hardState, repairUntil } = foldSteps(operations);
  for (const operation of operations) {
    if (operation.kind !== 'chunk') continue;
    const { id, offset, bytes } = operation;
    puts.push({ key: chunkKey(id, offset), value: encodeChunk(id, offset, bytes) });
  }

  let group: PendingBatch['group'] = null;
  if (hardState !== null || steps.length > 0) {
    const next: Group = {
      seq: chain.nextSeq,
      previous: chain.previous,
      incarnation,
      hardState: hardState ?? chain.hardState,
      lastIndex: lastIndexAfter(chain.lastIndex, steps),
      repairUntil: repairUntil ?? chain.repairUntil,
      steps,
    };
    const put = encodeGroup(next);
    group = { group: next, hash: hashOfGroup(put.value) };
    puts.push(put);
  }

  if (base !== null) puts.push({ key: baseKey(base.firstSeq), value: encodeBase(base) });
  return { operations, batch: { deletes, puts }, group, base };
}

/**
 * Combines operations into steps, merging simple appends. Also returns the newest hard state (null
 * without a persist) and the newest `repairUntil` (null if no repair begins or ends).
 */
function foldSteps(operations: readonly Operation[]): {
  steps: LogChange[];
  hardState: HardState | null;
  repairUntil: Index | null;
} {
  const steps: LogChange[] = [];
  let hardState: HardState | null = null;
  let repairUntil: Index | null = null;
  for (const operation of operations) {
    if (operation.kind === 'chunk' || operation.kind === 'bootstrap') continue;
    if (operation.kind === 'seal') {
      const { metadata, compactTo } = operation;
      steps.push({ kind: 'seal', snapshot: metadata, compactTo });
      continue;
    }

    const { snapshot, truncateFrom, entries } = operation.write;
    hardState = operation.write.hardState;
    repairUntil = operation.write.repairUntil ?? repairUntil;
    if (snapshot !== null) steps.push({ kind: 'install', snapshot });
    if (truncateFrom === 0 && entries.length === 0) continue;
    const last = steps.at(-1);
    if (truncateFrom === 0 && last?.kind === 'append') {
      const joined = last.entries.concat(entries);
      steps[steps.length - 1] = {
        kind: 'append',
        truncateFrom: last.truncateFrom,
        entries: joined,
      };
    } else {
      steps.push({ kind: 'append', truncateFrom, entries });
    }
  }
  return { steps, hardState, repairUntil };
}
