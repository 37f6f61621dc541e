/** One member under `seedraft serve`, with the given source as its machine, for one test. */
import { symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { ROOT } from '../../mutants/root.ts';
import { freeAddress, isReady, serve, temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

export async function serveMachine(source, env = {}, line = 'serve') {
  const cwd = temporaryFolder();
  writeFileSync(path.join(cwd, 'machine.mjs'), source);
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(cwd, 'node_modules'));
  const [peer, client, http, api] = [
    await freeAddress(),
    await freeAddress(),
    await freeAddress(),
    await freeAddress(),
  ];
  const flags = `--bootstrap --cluster c --data data --machine machine.mjs --log-format json --peer-listen ${peer} --client-listen ${client} --http-listen ${http} --api http=${api}`;
  const member = serve(`${line} ${flags}`.split(' ').slice(1), cwd, env);
  onTestFinished(() => member.end('SIGKILL'));
  const ready = () =>
    until(
      'the member',
      () => isReady(http),
      () => member.output,
    );
  await ready();
  const call = (name, input, headers = {}) =>
    fetch(`http://${api}/commands/${name}`, {
      method: 'POST',
      body: JSON.stringify(input),
      headers,
    }).then(
      ({ status }) => status,
      () => null,
    );
  return { member, call, ready, cwd, http, client };
}
