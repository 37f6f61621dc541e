/**
 * Runs the commands of the manual's runbooks. Only hosts, times and placeholders are replaced.
 */
import { exec } from 'node:child_process';
import { rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { POINT_IN_TIME, read, TROUBLESHOOTING } from '../../docs/manual.ts';
import { TOP } from '../../docs/run-page.ts';
import { terminalWithMember } from '../../seedraft/cli/commands/terminal.ts';
import { until } from '../../tools/until.ts';
import { ANY, deployment, moment, PREFIX } from './deployment.ts';

const blocksOf = (text) => [...text.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block.trim());

const [RUNBOOK, LOCAL] = read(POINT_IN_TIME).split('## Try it locally');

const BANK = `import { appendFileSync } from 'node:fs';
  import { defineMachine, table } from 'seedraft';
  export default defineMachine({
    state: () => ({ accounts: table(), wipes: 0 }),
    commands: {
      open: { input: ${ANY}, run: ({ accounts }, name, { emit }) => { accounts.set(name, { name, balance: 5 }); emit.welcome(name); } },
      wipe(state) { state.wipes += 1; for (const account of state.accounts.values()) account.balance = 0; },
    },
    effects: { welcome: { input: ${ANY}, run: (name) => appendFileSync('mails', name + ' ') } },
  });`;

test('damage at 14:03, noticed at 14:20', async () => {
  const cluster = await deployment(1, '--machine app.ts');
  const { members, list, start, leader, archived, write, text, lines, refuses } = cluster;
  write('app.ts', BANK);
  await cluster.bootstrap();
  const effectsEnd = () =>
    until('the effects', async () => (await leader()).status.rows.effects.waiting === 0);
  const words = {
    's3://backups/seedraft/': PREFIX,
    '/var/lib/seedraft/new-a': 'new-a',
    'a:7401': members[0].clientAddress,
    '14:00': await moment(),
  };
  await text('pause effects');
  await text('call open "ada"');
  words['14:02'] = await moment();
  await text('resume effects');
  await archived();
  // The archive lacks the damage until the runbook waits for it.
  await cluster.store.stop();
  await text('call wipe');
  await text('call open "bob"');
  await effectsEnd();

  const blocks = blocksOf(RUNBOOK);
  async function runNextBlock() {
    let output = '';
    for (const line of blocks.shift().split('\n')) {
      const [command, file] = line
        .trim()
        .replace(/^seedraft /, '')
        .replace(/1=a:\S+/, list)
        .replaceAll("'", '')
        .split(' > ');
      output = await text(command.replace(/\S+/g, (word) => words[word] ?? word));
      if (file) write(file, output);
    }
    return output;
  }
  const balances = async () =>
    (await lines('rows export accounts')).map(({ key, row }) => [key, row.balance]);
  const saved = (file) =>
    cluster
      .read(file)
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));

  expect(await runNextBlock()).toMatch(/archive: .* behind/);
  await cluster.store.start();
  await until('the archive', async () => (await text('status')).includes('archive: up to date'));
  expect((await cluster.seedraft('call wipe')).stderr).toMatch(/paused/i);
  expect(await runNextBlock()).toMatch(
    /entry \d+ {2}update accounts "ada" {2}balance: 5 -> 0 {2}by wipe\n/,
  );
  const fields = `changes ${PREFIX} --table $fields --from`;
  expect(await text(`${fields} ${words['14:02']}`)).toMatch(/^.* \$fields .*0 -> 1 {2}by wipe\n$/);
  const now = await moment();
  const { code, stderr } = await cluster.seedraft(`${fields} ${now}`);
  const [, end] = /^0 changes .*the end of the archive, at (\S+);/.exec(stderr);
  expect([code, words['14:02'] < end, end < now]).toEqual([0, true, true]);
  await refuses(
    `changes ${PREFIX} --table acounts`,
    /there is no table acounts; the state has accounts/,
  );
  await runNextBlock();
  expect(await balances()).toEqual([
    ['ada', 5],
    ['bob', 5],
  ]);

  await members[0].process.end('SIGTERM');
  await runNextBlock();
  expect(saved('lost.jsonl').filter(({ table }) => table === 'accounts')).toMatchObject([
    { key: 'ada', change: 'update', commands: ['wipe'] },
    { key: 'bob', change: 'insert', cause: 'command' },
    { key: 'ada', cause: 'import', after: { balance: 5 } },
  ]);
  words.KEY = saved('effects.jsonl').find(
    ({ change, before }) => change === 'delete' && before.input === 'ada',
  ).key;
  await start(members[0], '--data new-a');
  await runNextBlock();
  expect(await balances()).toEqual([['ada', 5]]);
  await archived();
  const later = await moment();
  await text('call open "cy"');
  await effectsEnd();
  expect(cluster.read('mails').trim().split(' ').sort()).toEqual(['ada', 'bob', 'cy']);

  const { history } = await archived();
  expect(await runNextBlock()).toMatch(new RegExp(`history +${history.id}\\narchive +entries`));
  expect(blocks).toEqual([]);
  expect(await lines(`changes ${PREFIX} --from ${later} --json`)).toMatchObject([{ key: 'cy' }]);
});

test('the search names the command that broke an invariant', async () => {
  const cluster = await deployment(1, '--machine app.ts');
  const { archived, write, text, file, refuses } = cluster;
  write(
    'app.ts',
    `import { defineMachine, table } from 'seedraft';
    export default defineMachine({
      state: () => ({ accounts: table(), total: 0n }),
      commands: {
        open(state) { state.accounts.set(state.accounts.size, { balance: 5n }); state.total += 5n; },
        skim({ accounts }) { accounts.get(0).balance -= 1n; },
      },
      invariants: {
        'adds up': ({ accounts, total }) => [...accounts.values()].reduce((sum, one) => sum + one.balance, 0n) === total,
      },
    });`,
  );
  await cluster.bootstrap();
  await text('call open');
  const words = { 's3://backups/seedraft/': PREFIX, '14:00': await moment() };
  for (const command of ['open', 'skim', 'open']) await text(`call ${command}`);
  await archived();
  await text('backup now.backup');
  await refuses('migrate now.backup --machine app.ts', /rows of the backup.*troubleshooting/s, 1);

  const page = read(TROUBLESHOOTING);
  for (const line of blocksOf(page)[0].split('\n')) {
    const [command, output] = line.replace(/^seedraft /, '').split(' > ');
    write(output, await text(command.replace(/\S+/g, (word) => words[word] ?? word)));
  }
  write('find-entry.mjs', /```js find-entry.mjs\n(.*?)```/s.exec(page)[1]);
  // The folder has no node_modules, so the script and the machine get seedraft's full path.
  const { outputFiles } = await build({
    entryPoints: [file('find-entry.mjs')],
    write: false,
    bundle: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
  });
  const installed = pathToFileURL(createRequire(import.meta.url).resolve('seedraft'));
  write('bundle.mjs', outputFiles[0].text.replaceAll('"seedraft"', `"${installed}"`));
  const { stdout } = await promisify(exec)('node bundle.mjs', { cwd: file('.') });
  expect(stdout).toMatch(/^entry \d+, by skim: .*adds up/s);
});

test('the local walkthrough undoes its mistake', async () => {
  const { members, list, start, archived, text } = await deployment(1);
  // `start` adds these flags itself, so the run would not miss them.
  expect(LOCAL).toMatch(/^npx seedraft serve .*--backup .*--archive /m);
  let output = '';
  for (const [, written] of LOCAL.matchAll(/^npx seedraft (.*?)(?: &)?$/gm)) {
    const line = written
      .replace('s3://backups/seedraft/', PREFIX)
      .replace('/tmp/', '')
      .replace(/1=\S+/, list)
      .replace('ENTRY', () => /entry (\d+)/.exec(output)[1]);
    const [command, ...flags] = line.split(' ');
    if (command === 'restore') await members[0].process.end('SIGTERM');
    if (command === 'serve') await start(members[0], flags.join(' '));
    else output = await text(line);
    if (command === 'restore') expect(output).toContain('backups and the archive');
    else await archived();
  }
  expect(output).toBe('right\n');
});

test('pods that have lost all volumes are restored while they wait', async () => {
  const cluster = await deployment(3);
  const { store, members, list, start, text, file } = cluster;
  await cluster.bootstrap(`--join ${members[0].clientAddress}`);
  await text('kv put name ada');
  await cluster.archived();
  for (const { id, process } of members) {
    await process.end('SIGKILL');
    rmSync(file(`n${id}`), { recursive: true });
  }
  const waiting = Promise.allSettled(members.map((member) => start(member)));
  for (const { process } of members) await process.said(/This member waits/);

  // This stands for `kubectl exec POD -- COMMAND`, with the variables of deploy/kubernetes.yaml.
  const kubectl = `kubectl() { pod=$2; shift 3; HOSTNAME=$pod SEEDRAFT_DATA="$FOLDER/n$((\${pod##*-} + 1))" "$@"; }`;
  const [restore, restart] = blocksOf(
    read('docs/operating/disaster-recovery.md').split('### On Kubernetes')[1],
  );
  const env = {
    ...process.env,
    ...store.environment,
    FOLDER: file('.'),
    SEEDRAFT_BACKUP: PREFIX,
    SEEDRAFT_MEMBERS: list,
  };
  const { stdout } = await promisify(exec)(`set -e; ${kubectl}\n${restore}`, { cwd: TOP, env });
  const names = stdout.match(/shop-restored-\w+/g);
  expect(names).toEqual([names[0], names[0], names[0]]);

  for (const { process } of members) await process.end('SIGTERM');
  await waiting;
  const renamed = { [/(\w+)=NAME/.exec(restart)[1]]: names[0] };
  await Promise.all(
    members.map((member) => start(member, member.line.replace('--cluster shop', ''), renamed)),
  );
  expect(await text('kv get name')).toBe('ada\n');
});

test('two members that were restored with different switches refuse each other', async () => {
  const { members, list, start, text } = await deployment(2);
  const old = await terminalWithMember();
  await old.text('backup saved');
  for (const { id } of members)
    await text(
      `restore ${old.file('saved')} --cluster same --data n${id} --id ${id} --members ${list}${id === 1 ? ' --pause timers' : ''}`,
    );
  for (const member of members) start(member, `--data n${member.id}`).catch(() => {});
  await until('the refusal', () =>
    members.every(({ process }) => /different values of --pause/.test(process.output)),
  );
});
