/** A cluster of one on real files, for tests of what it has left after a fault. */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { freeAddress, startMember, temporaryFolder, untilBound } from '../../tools/members.ts';

/** `value` is large enough for the value log of a state on disk. */
export const put = (node, key) => node.propose(['put', 'default', key, 'v'.repeat(200)]);

/**
 * A stopped member with 10 keys. Its databases have a table and a log each. With the state on disk,
 * the log no longer holds all of them.
 */
export async function loneMember(state) {
  const data = temporaryFolder();
  const options = { id: 1, address: await freeAddress(), data, state, snapshot: { keep: 0 } };
  const start = () => startMember(options);
  for (const round of ['a', 'b']) {
    const node = await start();
    await untilBound(node);
    for (let n = 0; n < 5; n += 1) await put(node, round + n);
    if (state === 'disk') await node.snapshot();
    // This write compacts the log.
    await put(node, `${round}0`);
    await node.stop();
  }

  return {
    data,
    start,
    /** The newest file in a folder of the data directory whose name matches. */
    file: (folder, pattern) => newestFile(path.join(data, folder), pattern),
    /** Starts the member, and stops it again. Rejects if it warns of damage. */
    async countKeys(more = {}) {
      const warnings = [];
      const log = (event) => event.level === 'warn' && warnings.push(JSON.stringify(event));
      const node = await startMember({ ...options, ...more, log });
      try {
        const damage = warnings.find((text) => /damaged|missing/.test(text));
        if (damage !== undefined) throw new Error(damage);
        return (await node.query(['count', 'default'])).count;
      } finally {
        await node.stop();
      }
    },
  };
}

export function newestFile(folder, pattern) {
  const names = readdirSync(folder).filter((name) => pattern.test(name));
  return path.join(folder, names.sort().at(-1));
}
