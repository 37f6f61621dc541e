/** Proves what a power loss keeps of files and their names. */
import { constants } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { SimulatedFileSystem } from '../../../packages/programs/src/kernel/file-system.ts';

const { O_CREAT, O_RDONLY, O_SYNC, O_TRUNC, O_WRONLY } = constants;

const IMAGE = {
  stat: (path: string) =>
    ({
      '/project': { kind: 'folder', size: 4096, mode: 0o755 },
      '/project/a': { kind: 'file', size: 3, mode: 0o644 },
    })[path] ?? null,
  list: () => ['a'],
  read: () => Buffer.from('old'),
};

function machine(seed = 1) {
  let state = seed;
  const draw = () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state >>> 12;
  };
  const files = new SimulatedFileSystem({ wallMicros: () => 0, draw }, {}, 0);
  const { paths, descriptors } = files;
  files.mount('/project', IMAGE);

  const sync = (path: string) => descriptors.sync(descriptors.open(path, O_RDONLY, 0, {}), 'fsync');
  const write = (path: string, text: string, flags = 0, at = 0) => {
    const fd = descriptors.open(path, O_WRONLY | O_CREAT | O_TRUNC | flags, 0o644, {});
    descriptors.write(fd, Buffer.from(text), at);
  };
  const survivors = (fate: string, ...names: string[]) => {
    files.crash(fate);
    return names.map((name) => paths.find(name) && Buffer.from(files.view.read(name)).toString());
  };
  return { files, paths, sync, write, survivors };
}

test('each folder is synced by itself, and O_SYNC syncs the bytes', () => {
  const { write, sync, survivors } = machine();
  write('/data/a', 'a', O_SYNC);
  write('/data/b', 'b');
  write('/tmp/c', 'c', O_SYNC);
  sync('/data');
  expect(survivors('dropped', '/data/a', '/data/b', '/tmp/c')).toEqual(['a', '', null]);
});

test('a new folder is durable after any sync, and not before', () => {
  const { paths, write, survivors } = machine();
  paths.mkdir('/data/early', 0o755);
  write('/tmp/other', 'x', O_SYNC);
  paths.mkdir('/data/late', 0o755);
  expect(survivors('dropped', '/data/early', '/data/late')).toEqual(['', null]);
});

test.each([true, false])('a renamed folder keeps its synced files (synced: %s)', (isSynced) => {
  const { paths, write, sync, survivors } = machine();
  paths.mkdir('/data/old', 0o755);
  write('/data/old/a', 'a', O_SYNC);
  sync('/data/old');
  paths.rename('/data/old', '/data/new');
  if (isSynced) sync('/data');
  expect(survivors('dropped', '/data/old/a', '/data/new/a')).toEqual(
    isSynced ? [null, 'a'] : ['a', null],
  );
});

test.each(['/data', '/tmp'])(
  'a file that moves has exactly one name after a sync of %s',
  (folder) => {
    const { paths, write, sync, survivors } = machine();
    write('/tmp/a', 'a', O_SYNC);
    paths.link('/tmp/a', '/tmp/b');
    paths.unlink('/tmp/a');
    paths.rename('/tmp/b', '/data/a');
    sync(folder);
    expect(survivors('dropped', '/tmp/a', '/tmp/b', '/data/a')).toEqual([null, null, 'a']);
  },
);

test('a sync that succeeds after one has failed does not write the lost pages', () => {
  const { files, write, sync, survivors } = machine();
  const text = 'x'.repeat(16_384);
  write('/data/a', text);
  sync('/data');
  files.disk.faults.inject({ kind: 'fsync-failure' });
  expect(() => sync('/data/a')).toThrow('EIO');
  sync('/data/a');
  expect(Buffer.from(files.view.read('/data/a')).toString()).toBe(text);
  expect(survivors('dropped', '/data/a')).not.toEqual([text]);
});

test('the loader sees files and links as the machine has them', () => {
  const { files, paths, write } = machine();
  write('/data/a', 'text');
  paths.symlink('a', '/data/link');
  expect(files.view.stat('/data/a')).toStrictEqual({ kind: 'file', size: 4, mode: 0o644 });
  expect(files.view.stat('/data/link')).toMatchObject({ kind: 'link', target: '/data/a' });
});

test('a recording learns which files a power loss took', () => {
  const { files, write, survivors } = machine();
  write('/data/a', 'text');
  const seen = [];
  files.disk.observer = (activity) => seen.push(activity);
  survivors('dropped');
  expect(seen).toEqual([
    { type: 'lost', path: '/data/a', before: 4, after: null, cause: 'unsynced file and folder' },
  ]);
});

describe('a file of the project', () => {
  test('that is rewritten in place is old, empty or new, and never a mixture', () => {
    const outcomes = Array.from({ length: 40 }, (_, seed) => {
      const { write, survivors } = machine(seed);
      write('/project/a', 'n');
      return survivors('torn', '/project/a')[0];
    });
    expect(new Set(outcomes)).toEqual(new Set(['old', '', 'n']));
  });

  test('shows no old bytes in a hole', () => {
    const { write, survivors } = machine();
    write('/project/a', 'n', O_SYNC, 600);
    expect(survivors('dropped', '/project/a')).toEqual([`${'\0'.repeat(600)}n`]);
  });

  test.each([true, false])('stays removed only if its folder was synced: %s', (isSynced) => {
    const { files, paths, sync, survivors } = machine();
    paths.unlink('/project/a');
    if (isSynced) sync('/project');
    expect(survivors('dropped', '/project/a')).toEqual([isSynced ? null : 'old']);
    expect(files.isChanged('/project/a')).toBe(isSynced);
  });
});
