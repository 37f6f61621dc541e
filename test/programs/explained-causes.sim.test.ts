/** Proves that the explanation of a failed service shows its cause, and says nothing untrue. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { outcomeLines } from '../../packages/testbed/src/reporters/outcomes.ts';
import { record, relevantPast, whoWaits } from '../../sim/src/index.ts';
import { TempProject } from '../tools/temp-project.ts';
import { recorderOf } from './recorded.ts';

const project = new TempProject('test/programs/workers');
afterAll(() => project.remove());

/** Returns a function that runs `worker.js` in this mode, and tells the story of the run. */
async function workers(mode: string) {
  const config = path.join(project.path, `${mode}.config.js`);
  writeFileSync(
    config,
    `import { configOf } from './config.js'; export default configOf('${mode}');`,
  );
  const { planOf, system } = await recorderOf(config);
  return (faults: object[] = [], network = {}) => {
    const plan = planOf({ workload: { for: '2s' }, faults, network });
    const { recording, result } = record(plan, { own: system });
    const story = relevantPast(recording).steps.map(({ why }) => why);
    return { recording, result, story: story.join('\n') };
  };
}

test('only a live process waits, and each restart has its cause', async () => {
  const later = [1, 2, 3, 4, 5, 6].map((n) => ({ at: `1${n}00ms`, pause: 'worker-1', for: '5ms' }));
  const { recording, story } = (await workers('hangs'))([
    { at: '300ms', crash: 'worker-1', restart: '100ms' },
    { at: '600ms', own: 'SIGTERM', target: 'worker-1', for: '100ms' },
    ...later,
  ]);
  const waiting = whoWaits(recording).filter(
    ({ who, event }) => who === 'worker-1' && event !== null,
  );
  expect(waiting).toHaveLength(1);
  expect(recording.header.splitReads).toEqual([]);
  expect(story).toMatch(/worker-1 crashes.*worker-1 starts.*SIGTERM.*worker-1 starts/s);
  expect(story).toMatch(/nothing more happens until 3\.\d+ s, when the rule is broken$/);
});

test('the named host is followed, and its repeated error is counted', async () => {
  const { story } = (await workers('fails'))();
  expect(story).toMatch(/of worker-1 fails: unknown worker \(\d+ times, the last at/);
  expect(story).toMatch(/worker-1 prints: refused \(\d+ times/);
  expect(story).not.toContain('worker-2 begins');
});

test('a rule about an exposed value shows each request with the id that it quotes', async () => {
  const files = {
    'hooks.js': `import { createServer } from 'node:http';
      import { json } from 'node:stream/consumers';
      import { expose } from 'seedraft/programs';
      const seen = new Set();
      createServer(async (request, response) => {
        const { id, due } = await json(request);
        if (seen.has(due)) expose('twice', id + '@' + due);
        seen.add(due);
        response.end();
      }).listen(80);`,
    'sender.js': `import { setTimeout as sleep } from 'node:timers/promises';
      for (const [round, due] of [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 5].entries()) {
        const body = JSON.stringify({ round, id: 'job7', due: 1000000 + due });
        await fetch('http://hooks/', { method: 'POST', body });
        await sleep(100);
      }`,
    'hooks.config.js': `import { defineConfig, program } from 'seedraft/programs';
      export default defineConfig({
        programs: { hooks: program('./hooks.js'), sender: program('./sender.js', { ready: false }) },
        always: { once: ({ exposed }) => exposed['hooks-1']?.twice?.concat(' came twice') ?? true },
      });`,
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(path.join(project.path, name), text);
  const { play } = await recorderOf(path.join(project.path, 'hooks.config.js'));
  const { recording, result } = play({ workload: { for: '3s' } });
  expect(result.sentence).toBe('job7@1000005 came twice');
  const story = relevantPast(recording).steps.map(({ why }) => why);
  expect(story.join()).toMatch(/"round":5,.*"round":12,/s);
});

test('the lines of one event are shown together', async () => {
  const { story } = (await workers('prints'))();
  expect(story).toContain('worker-1 prints: error: gave up; worker-1 prints: complete');
});

test('a half-open connection is named, and no clients are if there are none', async () => {
  const play = await workers('listens');
  const { recording, story } = play([
    { at: '300ms', partition: { from: 'server-1' }, clients: true, for: '1s' },
    { at: '500ms', crash: 'server-1', disk: 'dropped', restart: '100ms' },
  ]);
  expect(recording.header.diagnosis.details.join()).toMatch(
    /worker-1 still holds connection \d, which is half-open: at 0\.500 s server-1 goes down/,
  );
  expect(story).toMatch(/^(?!.*all clients).*partition: messages/s);
  expect(play().recording.header.diagnosis.details).toEqual([]);
});

test('a failure that needs a split write shows one', async () => {
  const { recording, story } = (await workers('reads'))();
  expect(recording.header.diagnosis.details[0]).toMatch(/needs split writes.* buffer them/);
  expect(story).toMatch(/a write is split: worker-\d has read only \d of the 5 bytes/);
});

test('a split write of HTTP gets no advice to buffer the bytes of a socket', async () => {
  const [advice] = (await workers('chunks'))().recording.header.diagnosis.details;
  expect(advice).toMatch(/needs split writes.* Only HTTP.* first chunk/);
  expect(advice).not.toContain('buffer');
});

test('a compressed body is no text, and errors that differ are not counted as one', async () => {
  const { story, result } = (await workers('fetches'))();
  expect(story).toContain('receives 200 OK (gzip data) from');
  expect(outcomeLines(result.outcomes, false).join()).toMatch(/\dx like no item-\d/);
});
