/** The ways in which the bytes of a durable snapshot replace the state. */
import type { SnapshotMetadata } from '../../../core/src/index.ts';
import { drain } from '../contract/snapshot-stream.ts';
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
  const parts: Uint8Array[] = [];
  return {
    // The store may use its buffer again.
    take: (bytes) => void parts.push(new Uint8Array(bytes)),
    end: () => member.state.restore(snapshot, drain(parts), member.now),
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
    take: (bytes) => {
      sink ??= begin();
      sink.take(bytes);
    },
    end: () => sink!.end(),
  };
}
