/**
 * Proves on real processes: each guard stops or warns, and the remedy that it prints, followed word
 * for word, brings the cluster back with its data.
 */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runInProcess } from '../../tools/in-process.ts';
import { freeAddress, isReady, serve, statusAt, temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

/** `FEE` stands for a change of the code, or for a host that differs. */
const MACHINE = `import { defineMachine } from 'seedraft';
  const anything = { '~standard': { validate: (value) => ({ value }) } };
  export default defineMachine({
    state: () => ({ total: 0, kept: [] }),
    commands: {
      add: (state) => (state.total += 10 - Number(process.env.FEE ?? 0)),
      poison(state) { state.total = -1; throw new Error('poison'); },
      spin: function spinning() { for (;;); },
      keep: { input: anything, run: ({ kept }, value) => kept.push(value) },
      odd: ({ kept }) => kept.push(new URL('a:')),
      grow({ kept }) { for (let n = 0; n < 20_000; n += 1) kept.push(new Set([n])); },
      clear: { neverGrows: true, run: ({ kept }) => void kept.splice(0) },
    },
    queries: { total: ({ total }) => total, kept: ({ kept }) => kept },
  });`;

async function clusterOf(size) {
  const cwd = temporaryFolder();
  writeFileSync(path.join(cwd, 'm.ts'), MACHINE);
  const members = [];
  for (let id = 1; id <= size; id += 1) {
    const [peer, client, http, api] = await Promise.all([1, 2, 3, 4].map(freeAddress));
    members.push({ id, peer, client, http, api, data: path.join(cwd, `d${id}`) });
  }
  const list = members.map(({ id, peer, client }) => `${id}=${peer}/${client}`).join(',');

  return members.map((member) => ({
    ...member,
    start(more = '', environment = {}) {
      const { id, peer, client, http, api, data } = member;
      const flags = `--bootstrap --cluster c --id ${id} --members ${list} --data ${data} --machine m.ts --peer-listen ${peer} --client-listen ${client} --http-listen ${http} --api http=${api} --election-timeout 500ms --log-format text ${more}`;
      const served = serve(flags.trim().split(' '), cwd, environment);
      onTestFinished(() => served.end('SIGKILL'));
      this.process = served;
      return this;
    },
    async ready() {
      // A member prints nothing while it loads, and each refused request costs CPU time.
      await this.process.said(/(?=\S)/);
      return until(
        'readiness',
        () => isReady(member.http),
        () => this.process.output,
      );
    },
    async post(route, body) {
      const url = `http://${member.api}/${route}`;
      const response = await fetch(url, { method: 'POST', body }).catch(() => null);
      return { status: response?.status ?? 0, ...(await response?.json().catch(() => null)) };
    },
    async total() {
      return until('an answer', async () => (await this.post('queries/total')).result);
    },
    seedraft: (...words) => runInProcess({ cwd }, ...words, '--endpoints', member.client),
  }));
}

const started = (members, ...how) => Promise.all(members.map((one) => one.start(...how).ready()));

test('a member that differs stops under load, is named, and is replaced by its remedy', async () => {
  const [one, two, odd] = await clusterOf(3);
  await Promise.all([started([one, two]), started([odd], '', { FEE: '1', TZ: 'Asia/Tokyo' })]);
  expect((await one.seedraft('status')).stdout).toMatch(/hosts differ: .*Asia\/Tokyo[^;]* on n3/s);

  let isLoading = true;
  const load = (async () => {
    while (isLoading) await one.post('commands/add');
  })();
  expect(await odd.process.ended).not.toBe(0);
  isLoading = false;
  await load;
  const [, directory, join] = /STATE_DIVERGED.* move (\S+) away, .*`(--join \S+)`/.exec(
    odd.process.output,
  );

  const problem = /seedraft_problem\{code="STATE_DIVERGED",subject="3".*\} 1/;
  for (const { http } of [one, two]) {
    await until('the metric', async () =>
      problem.test(await (await fetch(`http://${http}/metrics`)).text()),
    );
  }
  const status = await one.seedraft('status');
  expect([status.code, status.stdout]).toEqual([1, expect.stringContaining('state of n3 differs')]);
  await odd.start().process.said(/has stopped before, because at entry \d+ the state of member 3/);
  await odd.process.ended;

  renameSync(directory, `${directory}.diverged`);
  odd.start(join);
  await until('a healthy cluster', async () => {
    const seen = await statusAt(odd.http);
    const voters = seen?.configuration.members.map(({ id, role }) => `${id} ${role}`).join();
    return voters === '1 voter,2 voter,4 voter' && seen.comparedIndex === seen.appliedIndex;
  });
  expect(await odd.total()).toBe(await one.total());
  await until('a good status', async () => (await one.seedraft('status')).code === 0);
});

test('all members go past an entry that throws, and a new member never meets it', async () => {
  const all = await clusterOf(3);
  await started(all);
  await until('a write', async () => (await all[0].post('commands/add')).status === 200);
  const total = await all[0].total();
  void all[0].post('commands/poison');
  const message = /The command poison of entry \d+ failed.*\n +at .*m\.ts:7:/;
  const said = await Promise.any(all.map((one) => one.process.said(message)));
  const [flag] = /--skip-entries [^`]+/.exec(said);
  await Promise.all(all.map((one) => one.process.end('SIGKILL')));

  await started(all, flag);
  expect(await Promise.all(all.map((one) => one.total()))).toEqual([total, total, total]);
  const [one, two, three] = all;
  const index = Number(/\d+/.exec(flag)[0]);
  for (const { http } of all)
    await until('a snapshot', async () => (await statusAt(http)).firstIndex > index);
  await three.process.end('SIGKILL');
  rmSync(three.data, { recursive: true });
  three.start(`--join ${one.client},${two.client}`);
  expect(await three.total()).toBe(total);
});

test('corrected code stops a member that was killed, and both remedies work', async () => {
  const [member] = await clusterOf(1);
  const stopsWith = async (environment) => {
    await member.process.end('SIGKILL');
    await member.start('', environment).process.ended;
    return member.process.output;
  };
  await started([member]);
  expect((await member.post('commands/add')).result).toBe(10);

  const message = await stopsWith({ FEE: '1' });
  expect(message).toMatch(/REPLAY_DIFFERS\): entry \d+ has another result/);
  expect(message).toContain(`snapshot --at ${member.client}\``);
  await started([member]);
  // A new leader applies its log only once its own first entry is stored. A query waits for that.
  expect(await member.total()).toBe(10);
  expect((await member.seedraft('snapshot', '--at', member.client)).code).toBe(0);
  await member.process.end('SIGKILL');
  await started([member], '', { FEE: '1' });
  expect((await member.post('commands/add')).result).toBe(19);

  rmSync(/ delete (\S+)/.exec(await stopsWith({ FEE: '2' }))[1]);
  await started([member], '', { FEE: '2' });
  expect(await member.total()).toBe(18);

  // A member that is stopped in good order replays nothing.
  expect(await member.process.end('SIGTERM')).toBe(0);
  await started([member], '', { FEE: '3' });
  expect(await member.total()).toBe(18);
});

test('an endless handler is logged with its stack, fails the probe, and ends on SIGTERM', async () => {
  const [member] = await clusterOf(1);
  await started([member]);
  await member.post('commands/add');
  void member.post('commands/spin');
  await member.process.said(/The command spin of entry \d+ has not returned/);
  const flag = await member.process.said(/--skip-entries [^`]+/);
  await member.process.said(/at .*spinning .*m\.ts:8:/);
  await until(
    'a failing probe',
    async () => (await fetch(`http://${member.http}/healthz`)).status === 503,
  );

  await member.process.end('SIGTERM');
  await started([member], flag);
  expect(await member.total()).toBe(10);
});

test('what a member accepted comes back from its snapshot, and what it cannot store stops nothing', async () => {
  const [member] = await clusterOf(1);
  await started([member]);
  const texts = [
    '"\\ud83c"',
    '"\\ufeffa"',
    '{"__proto__":1}',
    `${'['.repeat(256)}${']'.repeat(256)}`,
  ];
  for (const text of texts) expect((await member.post('commands/keep', text)).status).toBe(200);
  await member.process.end('SIGTERM');
  await started([member]);
  expect(JSON.stringify((await member.post('queries/kept')).result)).toBe(
    JSON.stringify(JSON.parse(`[${texts}]`)),
  );

  await member.post('commands/odd');
  expect((await member.seedraft('snapshot')).stderr).toContain('cannot be stored');
  await member.process.said(/No snapshot can be taken: state\.kept\[4\]/);
  const { errorId } = (await member.post('queries/kept')).error;
  await member.process.said(new RegExp(`(?=.*${errorId}).*result\\[4\\] cannot be stored`));
  await member.post('commands/clear');
  expect((await member.seedraft('snapshot')).code).toBe(0);
  expect((await statusAt(member.http)).problems.map(({ code }) => code)).not.toContain(
    'STATE_UNSTORABLE',
  );
});

test('the limit protects a small heap from many clients, and the full member restarts', async () => {
  const [member] = await clusterOf(1);
  const small = { NODE_OPTIONS: '--max-old-space-size=128' };
  await started([member], '', small);
  const fill = async () => {
    for (;;) {
      const { status } = await member.post('commands/grow');
      if (![200, 503, 504].includes(status)) return status;
    }
  };
  const statuses = await Promise.all(Array.from({ length: 64 }, fill));
  expect([...new Set(statuses)], member.process.output).toEqual([507]);

  await member.process.end('SIGTERM');
  await started([member], '', small);
  expect((await member.post('commands/clear')).status).toBe(200);
  expect((await member.post('commands/grow')).status).toBe(200);
  expect(readFileSync(path.join(member.data, 'replay-hashes')).length).toBeLessThan(500);
});
