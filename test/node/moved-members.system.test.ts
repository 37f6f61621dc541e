/** Proves that the address which a member has announced never overrules an operator's later one. */
import { expect, onTestFinished, test } from 'vitest';
import { DEFAULT_TIMES, NodeCluster } from '../tools/members.ts';

const ANNOUNCED = '127.0.0.1:1';
const PROXY = '127.0.0.1:2';

const logged = (node, id) => node.status().configuration.members.find((one) => one.id === id);

test.each(['the moved member', 'the other follower'])(
  'an update right after a move stays when %s leads',
  async (who) => {
    const cluster = await NodeCluster.start(3, DEFAULT_TIMES);
    onTestFinished(() => cluster.stop());
    await cluster.bound();
    const first = (await cluster.leader()).id;
    const [moved, other] = [1, 2, 3].filter((id) => id !== first);
    const restart = async (id, settings) => {
      await cluster.node(id).stop();
      await cluster.boot(id, settings);
    };

    await restart(moved, { advertise: { client: ANNOUNCED } });
    await cluster.until('the update', async () => {
      const leader = await cluster.leader();
      if (logged(leader, moved).clientAddress !== ANNOUNCED) return false;
      const changes = [
        { type: 'update', member: { ...logged(leader, moved), clientAddress: PROXY } },
      ];
      return (
        (await leader.request({ type: 'ChangeMembership', changes, mode: 'single' })).type === 'Ok'
      );
    });

    const next = cluster.node(who === 'the moved member' ? moved : other);
    await cluster.until('the transfer', async () => {
      const leader = await cluster.leader();
      if (leader !== next) await leader.request({ type: 'TransferLeadership', target: next.id });
      return leader === next;
    });
    // A leader records all that it finds outdated at once, so the new name shows that it has looked.
    await restart(first, { name: 'renamed' });
    await cluster.until('the new name', () => logged(next, first).name === 'renamed');
    expect(logged(next, moved).clientAddress).toBe(PROXY);
  },
);
