/**
 * Changes to a member's own log, for every role: append and truncate. Keeps the log, the stack of
 * configurations and durableIndex consistent.
 */
import type { Configuration } from './configuration.ts';
import { entrySize } from './log.ts';
import type { Entry, Index } from './message.ts';
import { event } from './outbox.ts';
import { noteQueued } from './overload.ts';
import type { RaftState } from './state.ts';
import { popConfigurations, pushConfiguration } from './tracker.ts';

const NO_DATA = new Uint8Array(0);

export function appendEntry(raft: RaftState, entry: Entry): void {
  raft.log.append(entry);
  if (raft.appendedFrom === 0) raft.appendedFrom = entry.index;
  if (entry.configuration !== null) pushConfiguration(raft, entry.index, entry.configuration);
}

/** Appends a new entry of the leader itself, in its term. */
export function appendOwnEntry(
  raft: RaftState,
  kind: Entry['kind'],
  data: Uint8Array,
  checksum: number,
  configuration: Configuration | null,
): Index {
  const index = raft.log.lastIndex + 1;
  const entry: Entry = { index, term: raft.currentTerm, kind, data, checksum, configuration };
  raft.uncommittedBytes += entrySize(entry);
  appendEntry(raft, entry);
  noteQueued(raft, entrySize(entry));
  noteHighWater(raft);
  return index;
}

/**
 * F2 RS.L.1, second half: a new leader's empty entry. Committing it also commits all entries before
 * it.
 */
export function appendNoop(raft: RaftState): Index {
  return appendOwnEntry(raft, 'noop', NO_DATA, 0, null);
}

export function appendConfiguration(raft: RaftState, configuration: Configuration): Index {
  return appendOwnEntry(raft, 'configuration', NO_DATA, 0, configuration);
}

function noteHighWater(raft: RaftState): void {
  if (raft.aboveHighWater || raft.uncommittedBytes * 4 < raft.config.maxUncommittedBytes * 3)
    return;
  raft.aboveHighWater = true;
  event(raft, { type: 'HighWater', uncommittedBytes: raft.uncommittedBytes });
}

/** Drops every entry at or after `index`. Writes of these entries no longer count as durable. */
export function truncateLog(raft: RaftState, index: Index): void {
  raft.log.truncateFrom(index);
  raft.truncatedFrom = index;
  raft.compactedBytes = Math.min(raft.compactedBytes, raft.log.bytes);
  popConfigurations(raft, index);
  capDurable(raft, index - 1);
  event(raft, { type: 'Truncated', fromIndex: index });
}

/**
 * The log changed after `index`, so no write issued before may make anything after it durable. This
 * goes by seq, not by (index, term): an entry that was overwritten and then returned is not durable
 * because of its first write.
 */
export function capDurable(raft: RaftState, index: Index): void {
  if (raft.durableIndex > index) raft.durableIndex = index;
  for (let i = 0; i < raft.outstanding.length; i += 1) {
    const write = raft.outstanding[i]!;
    if (write.lastIndex <= index) continue;
    const { seq, issuedAt, term, votedFor } = write;
    raft.outstanding[i] = { seq, issuedAt, term, votedFor, lastIndex: index };
  }
}
