/**
 * Proves that a real member stops where a class could give it a wrong state, warns once of other
 * breaches, and keeps the directory of a class that owns one.
 */
import fs from 'node:fs';
import path from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { KvMachine, put } from '../../../packages/kv/src/index.ts';
import { GuardedClass } from '../../../packages/node/src/index.ts';
import { HIGHEST_LEVEL } from '../../../packages/replica/src/index.ts';
import { RowCompactor } from '../../../packages/store/src/level/row-compactor.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { NodeCluster, startMember, temporaryFolder } from '../../tools/members.ts';
import { Counter } from './counter.ts';

const never = new Promise(() => {});
const counterWith = (methods) => () => Object.assign(new Counter(), methods);

async function start(machine, data = temporaryFolder()) {
  const warnings = [];
  const log = ({ type, sentence }) => type === 'MachineFailed' && warnings.push(sentence);
  return { node: await startMember({ id: 1, data, machine, log }), data, warnings };
}

/** Returns a data directory whose snapshot holds 41, and whose log adds 1. */
async function withSnapshot(machine = () => new Counter()) {
  const { node, data } = await start(machine);
  await node.propose(['add', 41]);
  await node.snapshot();
  await node.propose(['add', 1]);
  await node.stop();
  return data;
}

describe('a member stops', () => {
  test.each([
    ['restore returned a promise', { restore: () => never }],
    ['restore returned a promise', { async *restore() {} }],
    [
      'restore returned a promise',
      {
        *restore() {
          yield never;
        },
      },
    ],
    ['restore threw Error: late', { restore: () => Promise.reject(new Error('late')) }],
    [
      'restore threw Error: early',
      {
        restore() {
          throw new Error('early');
        },
      },
    ],
    ['onTime returned a promise', { onTime: () => never }],
    ['onTime returned a generator', { *onTime() {} }],
    ['snapshot returned a promise', { async *snapshot() {} }],
    ['snapshot returned a promise', { snapshot: async () => [1].values() }],
    ['snapshot must return an iterator', { snapshot: () => [1] }],
    ['a chunk of the snapshot cannot be encoded', { snapshot: () => [never].values() }],
  ])('with "%s" (case %#)', async (message, methods) => {
    const { node } = await start(counterWith(methods), await withSnapshot());
    const work = node.propose(['add', 1]).then(() => node.snapshot());
    await expect(work).rejects.toThrow();
    const { code, sentence } = await node.stopped;
    expect(code).toBe('MACHINE_ERROR');
    expect(sentence).toContain(message);
  });
});

describe('a member warns once, and goes on', () => {
  test.each([
    [
      'restore returned a promise',
      {
        async restore([total]) {
          this.total = total;
        },
      },
    ],
    ['onTime returned a promise', { async onTime() {} }],
    ['digest must return { hi, lo }', { digest: () => 7 }],
    [
      'what apply returned cannot be encoded',
      {
        apply([, by]) {
          this.total += by;
          return new Map();
        },
      },
    ],
  ])('with "%s"', async (message, methods) => {
    const { node, warnings } = await start(counterWith(methods), await withSnapshot());
    const command = { type: 'Command', sessionId: 0, sequence: 0, firstIncomplete: 0 };
    expect(await node.query(null)).toBe(42);
    for (let count = 0; count < 3; count += 1)
      await node.request({ ...command, command: ['add', 1] });
    node.status();
    expect(await node.query(null)).toBe(45);
    expect(warnings).toEqual([expect.stringContaining(message)]);
  });

  test('but not of a digest of two whole numbers', async () => {
    const { node, warnings } = await start(counterWith({ digest: () => ({ hi: 1, lo: 2 }) }));
    await node.propose(['add', 1]);
    node.status();
    expect(warnings).toEqual([]);
  });

  test('but not of a constant result, or of methods named open and close', async () => {
    const constant = { ok: true };
    const fail = () => expect.unreachable();
    const methods = { apply: () => constant, open: fail, close: fail, ownDirectory: '/srv' };
    const { node, warnings } = await start(counterWith(methods));
    for (let count = 0; count < 3; count += 1) await node.propose(null);
    await node.stop();
    expect([warnings, Object.isFrozen(constant)]).toEqual([[], false]);
  });
});

test('a member refuses an object that another member has used', async () => {
  const counter = new Counter();
  const data = await withSnapshot(() => counter);
  await expect(start(() => counter, data)).rejects.toMatchObject({
    code: 'INVALID_OPTIONS',
    message: expect.stringContaining('the same machine twice'),
  });
  expect(await (await start(() => new Counter(), data)).node.query(null)).toBe(42);
});

describe('a member does not misread', () => {
  test('results that are a part of the state', async () => {
    const account = { history: [], bytes: Buffer.alloc(1) };
    let notify = () => {};
    const methods = {
      apply(amount, { index }) {
        account.history.push(amount);
        account.bytes[0] = amount;
        notify(index, account);
        return account;
      },
      query: () => account,
      watch(_, listener) {
        notify = listener;
        return () => {};
      },
    };
    const { node } = await start(counterWith(methods));
    await expect.poll(() => node.status().level).toBe(HIGHEST_LEVEL);
    const changes = [];
    node.watch(
      null,
      (_, change) => changes.push(change),
      () => {},
    );
    const before = await node.query(null);
    const session = { sessionId: 0, sequence: 0, firstIncomplete: 0 };
    const { value } = await node.request({ type: 'Batch', ...session, commands: [1, 2] });
    const first = { history: [1], bytes: Buffer.of(1) };
    expect([before.history, value[0], value[1].history]).toEqual([[], first, [1, 2]]);
    expect(changes[0]).toEqual(first);
  });

  test('a restore that returns its object, which has a method `next`', async () => {
    const methods = {
      next() {
        return { total: ++this.total };
      },
      restore([total]) {
        return Object.assign(this, { total });
      },
    };
    const { node } = await start(counterWith(methods), await withSnapshot());
    expect(await node.query(null)).toBe(42);
  });

  test('optional methods that are null', async () => {
    const { node } = await start(counterWith({ onTime: null, digest: null, neverGrows: null }));
    expect(await node.propose(['add', 1])).toBe(1);
  });

  test('a state on disk without `size` as one that has shrunk to nothing', async () => {
    const note = vi.spyOn(RowCompactor.prototype, 'note');
    onTestFinished(() => note.mockRestore());
    class Sizeless extends KvMachine {
      size = undefined;
    }
    const node = await startMember({ id: 1, state: 'disk', machine: () => new Sizeless() });
    await node.propose(put('default', 'key', 1));
    await node.snapshot();
    expect(note).not.toHaveBeenCalled();
  });
});

test('the status of a member does not ask a class with half of a state for its size', () => {
  const guarded = new GuardedClass({
    total: 1,
    size() {
      return this.total;
    },
    *restore() {
      this.total = NaN;
      yield;
      this.total = 2;
    },
  });
  const sizes = [guarded.size()];
  for (const steps = guarded.restore([]); !steps.next().done;) sizes.push(guarded.size());
  expect([...sizes, guarded.size()]).toEqual([1, 1, 2]);
});

describe('a class that owns a directory', () => {
  class InFile {
    calls = [];
    ownDirectory = {
      open: (directory) => {
        this.calls.push(`open with ${fs.readdirSync(directory).length} files`);
        this.file = path.join(directory, 'total');
        fs.writeFileSync(this.file, '0');
      },
      close: async () => {
        await null;
        this.calls.push(`close at ${this.query()}`);
      },
    };
    apply([, by]) {
      if (by < 0) throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
      fs.writeFileSync(this.file, `${this.query() + by}`);
    }
    query() {
      return Number(fs.readFileSync(this.file, 'utf8'));
    }
    size() {
      return fs.statSync(this.file).size;
    }
    *snapshot() {
      yield this.query();
    }
    *restore(chunks) {
      for (const total of chunks) yield fs.writeFileSync(this.file, `${total}`);
    }
  }
  const inFile = () => new InFile();
  const filesIn = (data) => path.join(data, 'machine-files');

  test('finds it empty after a kill, and is closed before it is removed', async () => {
    const data = await withSnapshot(inFile);
    fs.mkdirSync(filesIn(data));
    fs.writeFileSync(path.join(filesIn(data), 'total'), '42');
    const { node } = await start(inFile, data);
    expect(await node.query(null)).toBe(42);
    expect((await node.metrics()).resources.maxStateBytes).toBe(Number.MAX_SAFE_INTEGER);
    await node.stop();
    expect(node.stateMachine.calls).toEqual(['open with 0 files', 'close at 42']);
    expect(fs.existsSync(filesIn(data))).toBe(false);
    expect(node.status().stateBytes).toBeLessThan(3);
  });

  test('is closed after its snapshots, while the data directory is still locked', async () => {
    const calls = [];
    const machine = counterWith({
      ownDirectory: { open() {}, close: () => calls.push(cluster.nodes[0].storage.open()) },
      *snapshot() {
        try {
          yield 0;
        } finally {
          calls.push('snapshot ended');
        }
      },
    });
    const cluster = await NodeCluster.start(1, { machine });
    onTestFinished(() => cluster.stop());
    const node = await cluster.leader();
    await node.backup();
    node.fail({ code: 'INTERNAL_ERROR', sentence: 'planted' }, null);
    await node.stopped;
    expect(await Promise.all(calls)).toMatchObject([
      'snapshot ended',
      { code: 'DIRECTORY_LOCKED' },
    ]);
  });

  test('keeps its files when a second member starts on the same data', async () => {
    const { node, data } = await start(inFile);
    await node.propose(['add', 5]);
    const second = new InFile();
    await expect(start(() => second, data)).rejects.toMatchObject({ code: 'DIRECTORY_LOCKED' });
    expect([second.calls, await node.query(null)]).toEqual([[], 5]);
  });

  test.each(['', 'inside'])('loses nothing behind a link at machine-files/%s', async (name) => {
    const [data, elsewhere] = [await withSnapshot(inFile), temporaryFolder()];
    fs.writeFileSync(path.join(elsewhere, 'total'), 'precious');
    if (name !== '') fs.mkdirSync(filesIn(data));
    fs.symlinkSync(elsewhere, path.join(filesIn(data), name));
    const { node } = await start(inFile, data);
    expect(await node.query(null)).toBe(42);
    await node.stop();
    expect(fs.readFileSync(path.join(elsewhere, 'total'), 'utf8')).toBe('precious');
  });

  test('is closed when it stops its member, whose message names the disk', async () => {
    const { node, data } = await start(inFile);
    await expect(node.propose(['add', -1])).rejects.toThrow();
    expect((await node.stopped).sentence).toMatch(/no space left.*free space/);
    expect([node.stateMachine.calls.at(-1), fs.existsSync(filesIn(data))]).toEqual([
      'close at 0',
      false,
    ]);
  });

  test('leaves nothing locked if it cannot open it', async () => {
    const data = temporaryFolder();
    const ownDirectory = { open: () => never, close() {} };
    await expect(start(counterWith({ ownDirectory }), data)).rejects.toThrow(
      'ownDirectory.open returned a promise',
    );
    expect(await (await start(inFile, data)).node.query(null)).toBe(0);
  });

  test('gets a temporary one from `restore`, which checks the backup with it', async () => {
    const { node } = await start(inFile, await withSnapshot(inFile));
    const cwd = temporaryFolder();
    const source = `import fs from 'node:fs';
      export default () => ({
        machineName: 'InFile',
        ownDirectory: { open: (directory) => fs.writeFileSync('opened', directory), close() {} },
        apply() {}, query() {}, *snapshot() {},
        *restore(chunks) { for (const total of chunks) yield fs.writeFileSync('total', String(total)); },
      });`;
    fs.writeFileSync(path.join(cwd, 'machine.mjs'), source);
    const run = async (line) => {
      const { code, stderr } = await runInProcess({ cwd }, ...line.split(' '));
      expect(code, stderr).toBe(0);
    };
    await node.query(null);
    await run(`backup file --endpoints ${node.clientAddress}`);
    await run(
      'restore file --machine machine.mjs --data n1 --id 1 --members 1=127.0.0.1:7400/127.0.0.1:7401',
    );
    const read = (name) => fs.readFileSync(path.join(cwd, name), 'utf8');
    expect([read('total'), fs.existsSync(read('opened'))]).toEqual(['42', false]);
  });
});
