/** Saves its state all the time, in the way that SAVE names, and syncs everything. */
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expose } from 'seedraft/programs';

const FILE = '/data/state.json';
const syncFolder = () => {
  const folder = fs.openSync('/data');
  try {
    fs.fsyncSync(folder);
  } finally {
    fs.closeSync(folder);
  }
};

const WAYS = {
  sync: (text) => fs.writeFileSync(FILE, text, { flush: true }),
  async: (text) => fs.promises.writeFile(FILE, text, { flush: true }),
  rename: async (text) => {
    await fs.promises.writeFile(`${FILE}.new`, text, { flush: true });
    fs.renameSync(`${FILE}.new`, FILE);
    syncFolder();
  },
};

const saved = () => (fs.existsSync(FILE) ? fs.readFileSync(FILE, 'utf8') : '{}');
const untilDone = async (run) => {
  for (; ; await sleep(100)) {
    try {
      return await run();
    } catch ({ code }) {
      console.log(code);
    }
  }
};

const isIntact = (await untilDone(saved)).endsWith('}');
expose('isIntact', isIntact);

await untilDone(() => WAYS.rename('{}'));
for (let count = 0; ; count += 1) {
  await untilDone(() => WAYS[process.env.SAVE](JSON.stringify({ count })));
  await sleep(200);
}
