/** Proves that a protocol's failure can be followed with log lines, changed code and a debugger. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import WebSocket from 'ws';
import { Project } from '../../testbed/regression-tests/project.ts';
import { BIN } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

async function failedRun(code) {
  const cwd = temporaryFolder();
  const write = ({ line = '', wait = 100, state = 0 } = {}) =>
    writeFileSync(
      path.join(cwd, 'seedraft.config.js'),
      `export default { protocol: {
        name: 'clock', members: 1, messages: ['Note'],
        member: ({ log }) => ({ state: () => ${state}, step({ at }) {
          if (at === 200) { ${line} }
          return { deadline: at + (at < 100 ? 100 : ${wait}) };
        } }),
        rules: [{ name: 'early', definition: 'It is early.', watch: () => ({ check: ({ now }) => now < 4e5 || 'n1 is late' }) }],
      } };`,
    );
  const seedraft = async (line) => {
    const { code, stdout, stderr } = await runInProcess({ cwd }, ...line.split(' '));
    return { code, text: (stdout + stderr).replace(/\s+/g, ' ') };
  };
  write(code);
  return { cwd, write, seedraft, first: await seedraft('run calm --seed 1') };
}

test('each log line is printed once, with its member and time', async () => {
  const { seedraft, first } = await failedRun({
    line: `console.log('at %d', at, { a: 1 }); log(new Set([at]));`,
  });
  for (const { text } of [
    first,
    await seedraft('replay runs/calm-seed-1'),
    await seedraft('replay runs/calm-seed-1 --trace'),
  ]) {
    expect(text).toContain(
      '#2 t=0.200000 n1 logs: at 200 {"a":1} #2 t=0.200000 n1 logs: Set {200}',
    );
    expect(text.match(/at 200/g)).toHaveLength(1);
  }
  expect((await seedraft('explain runs/calm-seed-1 --all --format ndjson')).text).toContain(
    'n1 logs: at 200',
  );
});

test('replay accepts changed code while the events are equal, and names the first that is not', async () => {
  const { seedraft, write } = await failedRun();
  write({ line: 'log("new")', state: 1 });
  expect(await seedraft('replay runs/calm-seed-1')).toEqual({
    code: 10,
    text: expect.stringMatching(/replayed: all 5 events.*logs: new/),
  });
  write({ wait: 150 });
  const { code, text } = await seedraft('replay runs/calm-seed-1');
  expect(code).toBe(12);
  expect(text).toMatch(
    /event #2 differs .* Recorded: Tick of n1 at 0.200000 s. Now: Tick of n1 at 0.250000 s/,
  );
  expect((await seedraft(/recorded code: .* (replay .*mjs)/.exec(text)[1])).code).toBe(10);
  expect((await seedraft('replay runs/calm-seed-1 --break-at 5')).code).toBe(64);
});

/** Replays under a debugger, and returns the value of `expression` at each stop. */
async function stopsOf(cwd: string, event: number, expression: string) {
  const child = spawn(
    process.execPath,
    ['--inspect-port=0', BIN, 'replay', 'runs/calm-seed-1', '--break-at', String(event)],
    { cwd },
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const socket = new WebSocket(
    await until('its address', () => /ws:\/\/127\S+(?=\s)/.exec(output)?.[0]),
  );
  await once(socket, 'open');

  const stops = [];
  const send = (method, params) => socket.send(JSON.stringify({ id: 1, method, params }));
  socket.on('message', (text) => {
    const { method, params, result } = JSON.parse(text);
    if (result?.result) stops.push(result.result.value);
    if (method !== 'Debugger.paused') return;
    const [{ callFrameId }] = params.callFrames;
    send('Debugger.evaluateOnCallFrame', {
      callFrameId,
      expression,
    });
    send('Debugger.resume');
  });
  send('Debugger.enable');
  send('Runtime.runIfWaitingForDebugger');
  await until('the verdict', () => output.includes('replayed:'));
  socket.close();
  await once(socket, 'close');
  return stops;
}

test('a debugger stops once at a statement, and once before the chosen event', async () => {
  const { cwd } = await failedRun({ line: 'debugger;' });
  expect(await stopsOf(cwd, 3, 'typeof input === "object" ? input.at : at')).toEqual([200, 300]);
});

test.each([
  ['in a cluster', '{}', 'checks: sampled', 9],
  ['without a cluster', '{ rows: table() }', 'calls: [{ wait: 1 }, { f: fail }]', 2],
])(
  'a debugger stops once before the chosen event of a machine %s',
  async (_, state, line, event) => {
    const project = new Project();
    onTestFinished(() => project.remove());
    const cwd = project.write('.', {
      'calm.yaml': `name: calm\n${line}`,
      'seedraft.config.ts': `import { defineMachine, table } from 'seedraft';
      export default defineMachine({ state: () => (${state}), commands: { fail() { debugger; throw new Error('no'); } } });`,
    });
    await runInProcess({ cwd }, 'run', 'calm.yaml', '--seed', '1');
    expect(await stopsOf(cwd, event, 'typeof _event === "number" ? _event : "handler"')).toEqual([
      event,
      'handler',
    ]);
  },
);
