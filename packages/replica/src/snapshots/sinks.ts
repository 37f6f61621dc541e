/** The ways in which the bytes of a durable snapshot replace the state. */
import type { SnapshotMetadata } from '#core';
import type { Member } from '../member.ts';
import type { SnapshotSink } from './transfer.ts';

export function sinkFor(member: Member, snapshot: SnapshotMetadata): SnapshotSink {
  const { state } = member;
  if (state.disk !== null) return intoRows(member, snapshot);
  if (!state.streamsRestore) return intoMemory(member, snapshot);
  return fromFirstBytes(() => state.beginRestore(snapshot, () => member.now));
}

function intoMemory(member: Member, snapshot: SnapshotMetadata): SnapshotSink {
  member.state.meter().addBytes(snapshot.size);
  const all = new Uint8Array(snapshot.size);
  return {
    take: (bytes, offset) => all.set(bytes, offset),
    end: () => member.state.restore(snapshot, all, member.now),
  };
}

function intoRows(member: Member, snapshot: SnapshotMetadata): SnapshotSink {
  const rows = fromFirstBytes(() => member.state.refill(snapshot, member.now));
  return {
    take: rows.take,
    end: () => {
      rows.end();
      member.state.adopt(snapshot);
    },
  };
}

function fromFirstBytes(begin: () => SnapshotSink): SnapshotSink {
  let sink: SnapshotSink | null = null;
  return {
    take: (bytes, offset) => {
      sink ??= begin();
      sink.take(bytes, offset);
    },
    end: () => sink!.end(),
  };
}
