/** Proves what each `kv` command and flag does to the store, and what it prints. */
import { expect, test } from 'vitest';
import { startMembers } from '../../../tools/members.ts';
import { spyOn, terminal, terminalWithMember, terminalWithoutLeader } from './terminal.ts';

test('every command keeps to its namespace', async () => {
  const { text, refuses } = await terminalWithMember();
  await text('kv put k default');
  await refuses('kv get k --namespace n', 'there is no such key', 1);
  expect(await text('kv incr k --namespace n')).toBe('1\n');
  expect(await text('kv incr k -n n -- -5')).toBe('-4\n');
  expect(await text('kv put k a --namespace n')).toMatch(/^stored, revision \d+\n$/);
  await text('kv cas k b --expect a --namespace n');
  expect(await text('kv scan --namespace n')).toBe('k\tb\n');
  expect(await text('kv delete k --namespace n')).toBe('deleted\n');
  expect(await text('kv delete k -n n')).toBe('there is no such key\n');
  expect(await text('kv expire k 1h --namespace n', 1)).toBe('there is no such key\n');
  expect(await text('kv get k')).toBe('default\n');
});

test('a conditional write stores nothing unless its condition holds', async () => {
  const { text, json } = await terminalWithMember();
  expect(await text('kv cas k a --expect a', 1)).toBe('not stored: there is no such key\n');
  const { revision } = await json('kv cas k 1 --absent --json-value --json');
  for (const line of [
    'kv put k b --if-absent',
    'kv cas k b --absent',
    'kv cas k b --expect 1',
    `kv cas k b --revision ${revision + 1}`,
  ])
    expect(await text(line, 1)).toBe(`not stored: the value is 1, revision ${revision}\n`);
  await text(`kv cas k [2] --revision ${revision} --json-value`);
  await text('kv cas k 3 --expect [2] --json-value');
  expect(await json('kv get k --json')).toMatchObject({ key: 'k', value: 3, found: true });
});

test('keys get and lose an expiry', async () => {
  const { text, json } = await terminalWithMember();
  const hours = async () => Math.floor((await json('kv get k --json')).expires / 3_600_000);
  await text('kv put k a --ttl 1h');
  expect(await hours()).toBe(1);
  await text('kv cas k b --expect a --ttl 2h');
  expect(await hours()).toBe(2);
  expect([await text('kv expire k 3h'), await hours()]).toEqual(['expires in 10800 s\n', 3]);
  expect([await text('kv expire k never'), await hours()]).toEqual(['does not expire\n', 0]);
});

test('a scan prints bytes as text only if they are printable, and can be continued', async () => {
  const { node, seedraft, text } = await terminalWithMember();
  await text('kv put a 1.0 --json-value');
  await node.propose(['put', 'default', 'b', Uint8Array.of(104, 105)]);
  await node.propose(['put', 'default', 'c', Uint8Array.of(27)]);
  expect(await seedraft('kv scan --limit 2')).toEqual({
    code: 0,
    stdout: 'a\t1\nb\thi\n',
    stderr: 'more keys follow: continue with --after b\n',
  });
  expect(await text('kv scan --after b')).toBe('c\t{"base64":"Gw=="}\n');
});

test('a watch prints the keys and then each change, until Ctrl-C', async () => {
  const { node, seedraft, text } = await terminalWithMember();
  await text('kv put k1 a -n n');
  const intervals = spyOn(globalThis, 'setInterval');
  const onOutput = (printed, interrupt) => {
    // The timer of the progress note fires as if the first answer were slow.
    if (printed.startsWith('listing')) intervals.mock.calls.findLast(([, ms]) => ms === 5000)[0]();
    if (printed.includes(' now')) void node.propose(['put', 'n', 'k2', 'b']);
    if (printed.includes(' put ')) void node.propose(['delete', 'n', 'k1']);
    if (printed.includes(' delete ')) interrupt();
  };
  const { code, stdout, stderr } = await seedraft('kv watch k --namespace n', { onOutput });
  expect(stderr).toMatch(/the namespace has 1 keys\nstill listing/);
  expect([code, stdout.replaceAll(/@\d+ /g, '')]).toEqual([
    0,
    'now\n  k1\ta\nput k2\tb\ndelete k1\n',
  ]);
});

test('only stale reads are answered without a leader', async () => {
  const { nodes, endpoints } = await startMembers(undefined, 2);
  const { text, json } = terminal({ env: { SEEDRAFT_ENDPOINTS: endpoints[0] } });
  await expect.poll(() => nodes[0].status().appliedIndex).toBeGreaterThan(1);
  await nodes[1].stop();
  expect(await json('kv get k --consistency stale --json', 1)).toEqual({ key: 'k', found: false });
  expect(await text('kv scan --consistency stale')).toBe('');
  await expect.poll(() => nodes[0].status().leader).toBe(0);
  await text('kv get k --timeout 100ms', 69);
});

test('a member that has never had a leader answers no stale read', async () => {
  const { text } = await terminalWithoutLeader();
  await text('kv get k --consistency stale --timeout 100ms', 69);
});

test.each([
  ['kv cas k v', 'give one of --expect, --revision and --absent'],
  ['kv cas k v --absent --revision 1', 'give one of'],
  ['kv put k v --json-value', 'v is not JSON'],
  ['kv put k v --ttl 0', 'give a time above 0'],
  ['kv incr k 1.5', 'give a whole number'],
  ['kv get k --consistency weak', 'give one of linearizable, lease, stale'],
  ['kv get k --endpoints here', '"here" is not host:port'],
  ['kv get k', 'which cluster?'],
])('%s is refused', (line, message) => terminal().refuses(line, message));
