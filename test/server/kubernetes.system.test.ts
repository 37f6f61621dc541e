/**
 * The pods of deploy/kubernetes.yaml, as processes with the manifest's own arguments: the first
 * start, a restart, a lost volume and a set that grows need no other settings. Only names that a
 * cluster's DNS would know are replaced by ports of this machine.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { freePorts } from '../node/free-ports.ts';
import { isReady, type MemberProcess, serve, statusAt } from '../tools/members.ts';
import { until } from '../tools/until.ts';

interface Container {
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string }[];
}

const manifest = new URL('../../deploy/kubernetes.yaml', import.meta.url);
const containers = parseAllDocuments(readFileSync(manifest, 'utf8')).flatMap((document) => {
  const { spec } = document.toJS() as {
    spec: { template?: { spec: { containers: Container[] } } };
  };
  return spec.template?.spec.containers ?? [];
});
const { args, env } = containers[0]!;
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-pods-'));
const running: MemberProcess[] = [];
afterAll(async () => {
  await Promise.all(running.map((pod) => pod.end('SIGKILL')));
  rmSync(folder, { recursive: true, force: true });
});

test('one set of settings serves the first start, later ones, an empty volume and a new pod', async () => {
  const base = await freePorts(50);
  const port = (pod: number, kind: string) => `127.0.0.1:${base + 10 * pod + Number(kind)}`;
  writeFileSync(path.join(folder, 'secret'), 'sixteen characters at least');
  writeFileSync(path.join(folder, 'tokens'), 'admin a-token-for-this-test\n');

  const start = (pod: number): void => {
    const here = (text: string) =>
      text
        .replaceAll('$(NAMESPACE)', 'blue')
        .replaceAll(/seedraft-(\d)\.seedraft-members\.blue\.svc:740(\d)/g, (_, at, kind) =>
          port(Number(at), kind),
        )
        .replaceAll(/0\.0\.0\.0:740(\d)/g, (_, kind) => port(pod, kind))
        // The service leads to members that are ready.
        .replaceAll('seedraft:7401', port(0, '1'))
        .replaceAll('/etc/seedraft', folder)
        .replace(/^\/data$/, path.join(folder, `${pod}`));
    const line = args[0]!.replace(/exec node \S+ serve/, "printf '%s\\n'");
    const shell = { ...process.env, HOSTNAME: `seedraft-${pod}`, NAMESPACE: 'blue' };
    const words = execFileSync('sh', ['-c', line], { env: shell }).toString().trim().split('\n');
    const settings = env.flatMap(({ name, value }) =>
      value === undefined ? [] : [[name, here(value)]],
    );
    running[pod] = serve(words.map(here), folder, Object.fromEntries(settings));
  };
  const ready = (pod: number) => until(`pod ${pod} is ready`, () => isReady(port(pod, '2')));
  const idOf = (pod: number) =>
    until(`pod ${pod} has an identity`, async () => (await statusAt(port(pod, '2')))?.id);
  const voters = (...ids: number[]) =>
    until(`the voters are ${ids}`, async () => {
      const members = (await statusAt(port(0, '2')))?.configuration.members ?? [];
      const voting = members.filter(({ role }) => role === 'voter');
      return voting.map(({ id }) => id).join() === ids.join() && members.length === ids.length;
    });

  for (const pod of [0, 1, 2]) start(pod);
  for (const pod of [0, 1, 2]) await ready(pod);
  expect([await idOf(0), await idOf(1), await idOf(2)]).toEqual([1, 2, 3]);

  // Pod 2 loses its volume.
  await running[2]!.end('SIGKILL');
  rmSync(path.join(folder, '2'), { recursive: true });
  start(2);
  await voters(1, 2, 4);

  // The set grows by one, and pod 2 starts once more.
  start(3);
  await running[2]!.end('SIGTERM');
  start(2);
  await voters(1, 2, 4, 5);
  expect([await idOf(2), await idOf(3)]).toEqual([4, 5]);

  // All stop, a volume is lost, and its pod is the first to start: nobody is there to join yet.
  await Promise.all(running.map((pod) => pod.end('SIGTERM')));
  rmSync(path.join(folder, '1'), { recursive: true });
  start(1);
  await running[1]!.said(/waiting for/);
  for (const pod of [0, 2, 3]) start(pod);
  // Kubernetes starts a pod again as often as it ends: there must be a leader before it can join.
  let isOver = false;
  const startAgain = async (): Promise<void> => {
    expect(await running[1]!.ended).not.toBe(0);
    while (!isOver) {
      start(1);
      await Promise.race([running[1]!.ended, joined]);
    }
  };
  const joined = voters(1, 4, 5, 6).finally(() => {
    isOver = true;
  });
  await Promise.all([joined, startAgain()]);
});
