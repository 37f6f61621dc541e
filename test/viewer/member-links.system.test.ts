/** Members tell each other where their pages are, so that each page links to the others. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../node/free-ports.ts';
import { serve } from '../tools/members.ts';

test('the page of one member has the address of the page of the other', async () => {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-links-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const first = await freePorts(6);
  const [peer, client, http] = [0, 2, 4].map((at) => (id) => `127.0.0.1:${first + at + id - 1}`);
  const members = [1, 2].map((id) => `${id}=${peer(id)}/${client(id)}`).join(',');
  for (const id of [1, 2]) {
    const flags =
      `--bootstrap --cluster c --id ${id} --members ${members} --data n${id} ` +
      `--peer-listen ${peer(id)} --client-listen ${client(id)} --http-listen ${http(id)}`;
    const member = serve(flags.split(' '), folder);
    onTestFinished(() => member.end('SIGKILL'));
  }
  const links = async () => {
    const report = await (await fetch(`http://${http(1)}/cluster`)).json();
    return report.members.map(({ page }) => page);
  };
  await expect.poll(links).toEqual([`http://${http(1)}/`, `http://${http(2)}/`]);
});
