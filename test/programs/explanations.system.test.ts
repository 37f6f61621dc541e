/**
 * Proves that the simulator's reports on programs are accurate for messages without replies, for
 * hosts that exchange messages endlessly, and for crashes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { run } from '../../sim/src/index.ts';
import { ROOT } from '../mutants/root.ts';
import { TempProject } from '../tools/temp-project.ts';
import { inSimulator } from './project.ts';
import { recorderOf } from './recorded.ts';

describe('an explanation traces a value through one-way messages to a host', async () => {
  const { play } = await recorderOf('replicas/seedraft.config.ts');
  const workload = { for: '3s', clients: 2, rate: 20 };

  test.each([
    [
      'which has received it before an unrelated fault',
      [{ at: '2s', crash: 'relay-1', disk: 'kept', restart: '100ms' }],
      /^client-2 receives note-7 from relay-1 at 1\.\d+ s\.$/,
    ],
    [
      'which never reads it',
      [
        { at: '500ms', partition: { from: 'relay-1' }, clients: true, for: '2s' },
        { at: '2s', crash: 'relay-1', disk: 'dropped', restart: '1s' },
      ],
      /^relay-1 sends note-7 to client-2 at 1\.\d+ s, which never reads it/,
    ],
    [
      'to which nobody sends it',
      [
        { at: '500ms', hang: 'relay-1' },
        { at: '2s', crash: 'relay-1', disk: 'kept', restart: '100ms' },
      ],
      /^client-1 sends note-7 to relay-1 .* never reads it.* No message to client-2 shows it\.$/,
    ],
  ])('%s', (_, faults, sentence) => {
    const { details, steps } = play({ workload, faults }).recording.header.diagnosis;
    expect(details).toEqual([expect.stringMatching(sentence)]);
    const timeline = steps.map(({ why }) => why).join('\n');
    expect(timeline).toMatch(/data long .*…note-7/);
    expect(timeline).toContain('client-2 exposes began');
  });
});

test('a value is not said to be missing if a message was too long to search', async () => {
  const { play } = await recorderOf('replicas/long.config.ts');
  const { diagnosis } = play({ workload: { for: '2s', clients: 2, rate: 20 } }).recording.header;
  expect(diagnosis.details[0]).toMatch(/^client-2 may have received note-7 .* too long/);
});

describe('an endless exchange of messages between two hosts', () => {
  const NAMED =
    /echo-1 and echo-2 keep exchanging messages, \d+ per simulated second. The most frequent message: data my state \d+ differs/;
  const project = () => {
    const made = new TempProject('test/programs/replicas');
    onTestFinished(() => made.remove());
    return made;
  };

  test('does not fail a run, but is reported when the event limit is reached', async () => {
    const { planOf, system: own } = await recorderOf('replicas/echo.config.ts');
    const plan = planOf({ workload: { for: '1s' } });
    expect(run(plan, { own }).verdict).toBe('pass');
    const limited = run({ ...plan, limits: { ...plan.limits, maxEvents: 200 } }, { own });
    expect([limited.verdict, limited.reason]).toEqual([
      'inconclusive',
      expect.stringMatching(NAMED),
    ]);
  });

  test('appears in the live trace, and is reported at Ctrl-C', async () => {
    const bin = path.join(ROOT, 'packages/seedraft/bin/seedraft.js');
    const args = 'run long --seed 1 --trace --config echo.config.ts'.split(' ');
    const child = spawn(process.execPath, [bin, ...args], { cwd: project().path });
    onTestFinished(() => void child.kill('SIGKILL'));
    let [stdout, stderr] = ['', ''];
    child.stderr.on('data', (text) => {
      stderr += text;
    });
    // 10,000 events are more than a pipe holds, and more than lie between two reports.
    child.stdout.on('data', (text) => {
      stdout += text;
      if (!child.killed && stdout.includes('\n#10000 ')) child.kill('SIGINT');
    });
    const [, signal] = await once(child, 'close');
    expect([signal, stderr]).toEqual(['SIGINT', expect.stringMatching(NAMED)]);
    expect(stderr).toContain('Interrupted: ');
    expect(stdout).toContain('echo-2->echo-1 data');
  });
});

describe('the report of a crash', () => {
  const crashOf = (text) =>
    inSimulator({ 'main.cjs': text }).then(
      () => 'no crash',
      ({ message }) => message,
    );

  test("shows the line that threw a Node error, and the error's properties", async () => {
    const text = "require('fs').readFile('/none', (error) => {\n  if (error) throw error;\n});";
    expect(await crashOf(text)).toMatch(/code: 'ENOENT'.*Thrown at main.cjs:2:\d+: if \(error\)/s);
  });

  test("shows the error's causes, even if they form a cycle", async () => {
    const text = `const inner = new AggregateError([new RangeError('first')], 'inner');
      const outer = new Error('outer', { cause: inner });
      inner.cause = outer;
      Promise.reject(outer);`;
    expect(await crashOf(text)).toMatch(
      /outer.*Caused by: AggregateError: inner\s+at .*main.cjs:1.*In errors: RangeError: first/s,
    );
  });

  test('shows where a socket was created if a listener rethrew its error', async () => {
    const text =
      "const socket = require('net').connect(1, 'localhost');\nsocket.on('error', (error) => { throw error; });";
    expect(await crashOf(text)).toMatch(/Thrown at main.cjs:2.*was created\s+at .*main.cjs:1/s);
  });

  test('shows the stack frames of the code that emitted the error', async () => {
    const text = `const source = new (require('events'))().on('error', () => { throw new Error('in'); });
      const [a, b, c] = [() => source.emit('error', 1), () => a(), () => b()];
      setTimeout(function replicate() { c(); });`;
    expect(await crashOf(text)).toContain('replicate');
  });

  test('is the same in every run, even if the error holds a promise', async () => {
    const text = "throw Object.assign(new Error('held'), { promise: Promise.resolve(1) });";
    expect(await crashOf(text)).toBe(await crashOf(text));
  });

  test('leaves error.stack unchanged for the program', async () => {
    const { lines } = await inSimulator({
      'main.cjs': `const error = new Error('mine');
        const { stack } = error;
        process.on('uncaughtException', () => console.log(error.stack === stack));
        setTimeout(() => { throw error; });`,
    });
    expect(lines).toEqual(['true']);
  });
});
