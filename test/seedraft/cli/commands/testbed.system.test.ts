/** Proves the effect of the flags of the commands that simulate, explore and check. */
import { describe, expect, test } from 'vitest';
import { spyOn, terminal } from './terminal.ts';

/** The config has a machine that throws at its first command. The built-in machine passes. */
function withConfig(name) {
  const shell = terminal();
  shell.write(
    's.yaml',
    'name: s\ncluster: { voters: 2 }\nworkload: { for: 800ms }\nliveness: false',
  );
  shell.write(
    name,
    `import { register } from 'seedraft/check';
    export default {
      machine: () => ({
        apply() { throw new Error('planted'); },
        query: () => 0, snapshot: () => [].values(), restore() {},
      }),
      workload: () => ({ next: () => ({ f: 'write', command: 1 }) }),
      model: register(),
    };`,
  );
  return shell;
}

test('--no-config tests the built-in machine, beside a config that would fail', async () => {
  const { text, json, refuses, read, write, exists } = withConfig('seedraft.config.ts');
  expect(await json('run s.yaml --seed 1 --plan')).toMatchObject({ scenario: 's', seed: '1' });
  expect(exists('runs')).toBe(false);
  await text('run s.yaml --seed 1 --no-config --save');
  write('seedraft.config.ts', 'throw new Error();');
  await refuses('replay runs/s-seed-1', 'seedraft.config.ts cannot be loaded');
  expect(await text('replay runs/s-seed-1 --no-config')).not.toMatch(/replayed:|^#0/m);
  expect(await text('replay runs/s-seed-1 --no-config --verbose')).toContain('replayed: hash');
  expect(await text('replay runs/s-seed-1 --no-config --trace')).toMatch(/^#0 .* boots/);
  expect((await json('report s.yaml --seed 1 --no-config --json')).runs[0].verdict).toBe('pass');
  await refuses(
    'explain s.yaml --seed 1 --no-config',
    'pass. Only a run that breaks a rule can be explained',
  );
  expect((await json('shrink s.yaml --seed 1 --no-config --json', 64)).error).toContain(
    'can be shrunk',
  );
  await text('fuzz s.yaml --seeds 1 --workers 1 --no-config --results r');
  await text('corpus merge r --junit r.xml');
  expect(read('r.xml')).toMatch(/<testsuite .*failures="0"/);
});

test('the failure of a named config is explained, drawn and shrunk, in more or less detail', async () => {
  const { seedraft, text, json } = withConfig('other.ts');
  const run = 's.yaml --seed 1 --config other.ts';
  const relevant = await text(`explain ${run}`, 10);
  expect(relevant).toMatch(/planted.*other\.ts:4/s);
  const events = (shown) => shown.match(/^#\d+ /gm).length;
  expect(events(await text(`explain ${run} --all`, 10))).toBeGreaterThan(events(relevant));
  expect((await json(`report ${run} --json`)).runs[0].verdict).toBe('violation');

  // Progress is due after ten seconds, so each reading of this clock is that much later.
  const now = performance.now.bind(performance);
  let skipped = 0;
  spyOn(performance, 'now').mockImplementation(() => {
    skipped += 10_000;
    return now() + skipped;
  });
  const plain = await seedraft(`shrink ${run} --runs 3 --for 10d`);
  const flagged = await seedraft(`shrink ${run} --runs 3 --for 10d --quiet --verbose`);
  expect([plain.stderr, flagged.stderr]).toEqual([expect.stringMatching(/^run \d: down to /), '']);
  expect(flagged.stdout.split('\n').length).toBeGreaterThan(plain.stdout.split('\n').length);
});

describe('explore', () => {
  test('searches within the given bounds, until its time or memory is used up', async () => {
    const { json } = terminal();
    const bounds =
      '--voters 2 --terms 3 --entries 2 --crashes 1 --duplicates 2 --heartbeats 3 --changes 1';
    expect(await json(`explore ${bounds} --pre-vote --for 1ms --json`, 13)).toMatchObject({
      ended: 'time',
      bounds: {
        voters: 2,
        terms: 3,
        entries: 2,
        crashes: 1,
        duplicates: 2,
        heartbeats: 3,
        changes: 1,
        preVote: true,
      },
    });
    expect((await json(`explore ${bounds} --memory 1 --json`, 13)).ended).toBe('memory');
  });

  test('passes a complete search, which --drops does not change', async () => {
    const { json, text, refuses } = terminal();
    const { states, verdict } = await json('explore --voters 2 --terms 1 --json');
    expect([verdict, states > 1]).toEqual(['pass', true]);
    expect((await json('explore --voters 2 --terms 1 --drops --json')).states).toBe(states);
    expect(await text('explore --voters 1 --terms 1 --rules s1,S3')).toMatch(
      /^pass +every state within voters 1, terms 1,/,
    );
    await refuses('explore --rules S1,S99', '--rules S99: exploration knows S1');
    await refuses('explore --voters 0', '--voters');
  });
});

describe('check', () => {
  /** Writes the file `h`, in which each operation returns before the next line invokes another. */
  function withHistory(...operations) {
    const shell = terminal();
    const events = operations.flatMap(([f, input, output, time], process) => [
      { process, type: 'invoke', f, value: input, time },
      { process, type: 'ok', f, value: output, time: time && time + 1 },
    ]);
    shell.write('h', JSON.stringify(events));
    return shell;
  }

  test('begins with the given state, and gives up after the given steps', async () => {
    const writes = Array.from({ length: 3000 }, (_, n) => ['write', n, n]);
    const { text, json, refuses } = withHistory(['read', null, 5], ...writes);
    expect(await text('check h --model register', 10)).toMatch(/^ILLEGAL.*give --initial 5/s);
    expect(await json('check h --model register --initial 5 --json')).toMatchObject({
      model: 'register',
      verdict: 'ok',
    });
    expect(await text('check h --model register --initial 5 --steps 1', 13)).toMatch(/^UNDECIDED/);
    await refuses('check h --steps 0', 'give a whole number above 0');
    await refuses('check h --initial {', 'give one value as JSON');
  });

  test('takes pairs as keys with values only if it may', async () => {
    const { text } = withHistory(
      ['write', [1, 1], [1, 1]],
      ['write', [2, 2], [2, 2]],
      ['read', [1, null], [1, 1]],
    );
    expect(await text('check h --model register --keyed')).toContain('checked by key (2)');
    await text('check h --model register --no-keyed', 10);
    await withHistory(['write', 1, 1]).refuses(
      'check h --model register --keyed',
      '--keyed: not every',
    );
  });

  test('orders by lines or by times, where they disagree', async () => {
    const { text } = withHistory(['read', null, 1, 20], ['write', 1, 1, 10]);
    await text('check h --model register', 13);
    await text('check h --model register --order lines', 10);
    await text('check h --model register --order time');
  });
});
