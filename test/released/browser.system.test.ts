/** Proves that pages and members need not be upgraded together. */
import * as current from 'seedraft';
import * as browser from 'seedraft/browser';
import { expect, onTestFinished, test } from 'vitest';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { importReleased, releasedBuild } from './build.ts';

const build = await releasedBuild();

test.skipIf(build === null).each(['page', 'member'])(
  'the browser client and a member work together if the %s has the previous release',
  async (old) => {
    const { connect } =
      old === 'page'
        ? await importReleased(build, 'packages/machine/dist/browser/index.js')
        : browser;
    const { createNode, defineMachine, reject, table } =
      old === 'member' ? await importReleased(build, 'packages/seedraft/dist/index.js') : current;
    const machine = defineMachine({
      state: () => ({ rows: table() }),
      commands: {
        add: ({ rows }) => rows.set(rows.size, true).size,
        refused: () => reject('TRY_AGAIN'),
      },
      queries: { count: ({ rows }) => rows.size, list: ({ rows }) => [...rows.keys()] },
    });
    const place = { id: 1, address: await freeAddress(), data: temporaryFolder() };
    const node = await startMember(
      { ...place, machine, apis: { http: '127.0.0.1:0' } },
      createNode,
    );
    const client = connect({ urls: [`http://${node.apis.http}`], timeout: 120_000 });
    onTestFinished(() => client.close());

    const count = client.live.count();
    for (let size = 0; size < 3; size = await client.commands.add())
      expect((await count.next()).value).toBe(size);
    expect((await client.live.list().next()).value).toEqual([0, 1, 2]);
    expect((await count.next()).value).toBe(3);
    await expect(client.live.missing().next()).rejects.toMatchObject({ code: 'UNKNOWN_OPERATION' });

    const calls = [client.commands.refused().catch(({ code }) => code), client.commands.add()];
    expect(await Promise.all(calls)).toEqual(['TRY_AGAIN', 4]);
  },
);
