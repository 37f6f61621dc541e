/** Proves that a test's cluster fails the test for each kind of fault that never struck. */
import { describe, test } from 'vitest';
import { TestCluster } from '../replica/cluster.ts';
import { RowsCluster } from '../replica/rows-cluster.ts';

function restartWithDamage(cluster) {
  const { disk } = cluster.member(1);
  cluster.call(1, { type: 'Snapshot' });
  disk.damage(disk.base.id);
  cluster.crash(1);
}

const write = (cluster) => cluster.ask(cluster.leader(), { type: 'OpenSession', timeout: 1000 });
const diskOf = (cluster) => cluster.member(cluster.leader()).disk;

describe.each([
  ['a filter of messages', TestCluster, 3, (cluster) => (cluster.passes = () => false), write],
  ['a full disk', TestCluster, 1, (cluster) => (diskOf(cluster).full = true), write],
  [
    'a failure of the disk',
    TestCluster,
    1,
    (cluster) => (diskOf(cluster).failNext = { what: 'persist', code: 'EIO' }),
    write,
  ],
  ['a damaged snapshot', TestCluster, 1, restartWithDamage, (cluster) => cluster.start(1)],
  ['full rows', RowsCluster, 1, (cluster) => (cluster.engines[1].isFull = true), write],
])('%s', (_, Cluster, members, inject, provoke) => {
  function armed() {
    const cluster = new Cluster({ members });
    cluster.settle();
    inject(cluster);
    return cluster;
  }

  test.fails('fails the test if it never strikes', () => void armed());

  test('does not fail it once it has struck', () => {
    const cluster = armed();
    provoke(cluster);
    cluster.run(100);
  });
});
