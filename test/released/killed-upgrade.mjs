/**
 * Moves the state of a directory to the disk, and is killed when the given number of durable steps
 * have completed. Arguments: directory, number of steps.
 */
import { KvMachine } from '#kv';
import { startNode } from '#node';
import { MemberStore } from '#store';
import { DurableFiles } from '#store/level';
import { DirectoryNames } from '../../packages/store/dist/level/directory-names.js';

const [, , directory, steps] = process.argv;
let left = Number(steps);

// One of these is called right after each write to a database, to the tail marker, to contents or
// to a folder.
for (const [{ prototype }, name] of [
  [DirectoryNames, 'sync'],
  [DurableFiles, 'syncDirectory'],
  [MemberStore, 'tailMarkerWritten'],
]) {
  const original = prototype[name];
  prototype[name] = function (...args) {
    left -= 1;
    if (left === 0) process.kill(process.pid, 'SIGKILL');
    return original.apply(this, args);
  };
}

const started = await startNode({
  directory,
  state: 'disk',
  machine: () => new KvMachine(),
  peerListen: { host: '127.0.0.1', port: 0 },
  clientListen: null,
  start: { how: 'existing' },
});
if (!started.ok) throw new Error(started.sentence);
// The log is compacted to the rows then, and the old snapshot deleted.
while ((await started.node.request({ type: 'Snapshot' })).type !== 'Ok');
await started.node.stop();
