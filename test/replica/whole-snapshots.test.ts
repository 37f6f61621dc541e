/** Proves that no kind of machine is restored from anything but a header and exactly all bytes. */
import { defineMachine, table } from 'seedraft';
import { describe, expect, test, vi } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { encodePiece, MACHINE } from '../../packages/replica/src/contract/snapshot-stream.ts';
import { ClusterTime, ReplicatedState } from '../../packages/replica/src/index.ts';
import { BackupDigest } from '../../packages/server/src/backup-digest.ts';
import { Counters } from '../node/rows/counters.mjs';
import { RowsCluster } from './rows-cluster.ts';

class Lines {
  lines = [];
  apply = (line) => this.lines.push(line);
  query = () => this.lines;
  snapshot = () => [...this.lines].values();
  digest = () => ({ hi: 0, lo: this.lines.length });
  restore(chunks) {
    this.lines = [...chunks];
  }
}

class StreamedLines extends Lines {
  *restore(chunks) {
    this.lines = [];
    for (const line of chunks) yield this.lines.push(line);
  }
}

class CarelessLines extends Lines {
  restore(chunks) {
    try {
      super.restore(chunks);
    } catch {}
  }
}

/** Its first chunk says all, so it reads no others. */
class HastyLines extends Lines {
  snapshot = () => [this.lines, 'unread', 'unread'].values();
  restore([lines]) {
    this.lines = lines;
  }
}

const tables = defineMachine({
  state: () => ({ rows: table() }),
  commands: { add: ({ rows }) => void rows.set(rows.size, true) },
});
const replayed = defineMachine({
  state: () => ({ count: 0 }),
  commands: { add: (state) => ++state.count },
});

const keys = { machine: () => new KvMachine(), command: (n) => ['put', 'n', `key ${n}`, n] };
const counters = { machine: () => new Counters(), command: (n) => ['add', `counter ${n}`, n] };
const ofDefinition = (machine) => ({ machine, command: () => encodeRequest('add', undefined) });
const ofClass = (Class) => ({ machine: () => new Class(), command: (n) => `line ${n}` });

/** Returns the state of a lone member that has run three commands. */
function stateOf({ machine, command }, options) {
  const apply = vi.spyOn(ReplicatedState.prototype, 'apply');
  const cluster = new RowsCluster({ members: 1, machine, ...options });
  for (const n of [1, 2, 3]) expect(cluster.write(command(n)).type).toBe('Ok');
  const [state] = apply.mock.contexts;
  apply.mockRestore();
  return state;
}

function inMemory({ machine }, snapshot, parts) {
  const { configuration } = snapshot;
  const state = new ReplicatedState(machine(), new ClusterTime(0), configuration, undefined);
  state.restore(snapshot, parts, 0);
  return state;
}

function streamed({ machine }, snapshot, parts) {
  const { configuration } = snapshot;
  const state = new ReplicatedState(machine(), new ClusterTime(0), configuration, undefined);
  const restore = state.beginRestore(snapshot, () => 0);
  for (const part of parts) restore.take(part);
  restore.end();
  return state;
}

function onDisk(kind, snapshot, parts) {
  const state = stateOf({ ...kind, command: (n) => kind.command(n + 3) });
  state.empty();
  const rows = state.refill(snapshot, 0);
  for (const part of parts) rows.take(part);
  rows.end();
  state.adopt(snapshot);
  return state;
}

describe.each([
  ['keys in memory', keys, inMemory],
  ['keys on disk', keys, onDisk],
  ['tables in memory', ofDefinition(tables), inMemory],
  ['tables on disk', ofDefinition(tables), onDisk],
  ['a replayed definition', ofDefinition(replayed), inMemory],
  ['a class', ofClass(Lines), inMemory],
  ['a class on disk', counters, onDisk],
  ['a class that streams its restore', ofClass(StreamedLines), streamed],
  ['a class that catches errors', ofClass(CarelessLines), inMemory],
  ['a class that leaves chunks unread', ofClass(HastyLines), inMemory],
])('the snapshot of %s', (_, kind, restore) => {
  function written() {
    const state = stateOf(kind, { inMemory: [1] });
    const pieces = Array.from({ [Symbol.iterator]: () => state.freeze() });
    const bytes = Buffer.concat(pieces);
    const snapshot = { ...state.metadata, size: bytes.length };
    return { pieces, bytes, snapshot, digest: state.digest() };
  }

  function expectRefused(snapshot, parts) {
    const refusal = expect.objectContaining({ code: 'SNAPSHOT_UNREADABLE' });
    expect(() => restore(kind, snapshot, parts)).toThrow(refusal);
  }

  test('is accepted if it is whole, in parts of any size', () => {
    const { pieces, bytes, snapshot, digest } = written();
    for (const parts of [[bytes], pieces, Array.from(bytes, (byte) => Uint8Array.of(byte))])
      expect(restore(kind, snapshot, parts).digest()).toEqual(digest);
  });

  test('is refused if it is cut short', () => {
    const { pieces, bytes, snapshot } = written();
    expect(pieces.length).toBeGreaterThan(1);
    for (const count of pieces.keys()) expectRefused(snapshot, pieces.slice(0, count));
    for (const size of [0, 3, bytes.length - 1]) {
      expectRefused(snapshot, [bytes.subarray(0, size)]);
      expectRefused({ ...snapshot, size }, [bytes.subarray(0, size)]);
    }
  });

  test('is refused if it has bytes left over', () => {
    const { bytes, snapshot } = written();
    const emptyChunk = encodePiece(MACHINE, kind.machine === replayed ? new Uint8Array(0) : []);
    expectRefused(snapshot, [bytes, emptyChunk]);
    for (const size of [bytes.length, bytes.length + 1])
      expectRefused({ ...snapshot, size }, [bytes, Uint8Array.of(MACHINE)]);
  });

  test('is refused without its header', () => {
    const { pieces, bytes, snapshot } = written();
    expectRefused({ ...snapshot, size: bytes.length - pieces[0].length }, pieces.slice(1));
  });
});

test('the state in a backup does not match its digest if it is cut short, or too long', () => {
  const state = stateOf(keys, { inMemory: [1] });
  const bytes = Buffer.concat(Array.from({ [Symbol.iterator]: () => state.freeze() }));
  const digestOf = (part) => {
    const digest = new BackupDigest();
    digest.take(part);
    return digest;
  };
  const whole = digestOf(bytes);
  whole.end('');
  expect(digestOf(bytes).end(whole.computed)).toBe('right');
  expect(digestOf(bytes.subarray(0, -3)).end(whole.computed)).toBe('wrong');
  expect(digestOf(Buffer.concat([bytes, Uint8Array.of(MACHINE)])).end(whole.computed)).toBe(
    'wrong',
  );
});
