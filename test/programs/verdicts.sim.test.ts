/**
 * Proves: a service that does not work gets no pass, and an explanation follows the operations that
 * the rule names, down to the file that was not synced.
 */

import { afterAll, describe, expect, test } from 'vitest';
import { caveatLines, outcomeLines } from '../../packages/testbed/src/reporters/outcomes.ts';
import { relevantPast } from '../../sim/src/index.ts';
import { runInProcess } from '../tools/in-process.ts';
import { TempProject } from '../tools/temp-project.ts';
import { recorderOf } from './recorded.ts';

const folder = new TempProject('test/programs/notes');
afterAll(() => folder.remove());
const seedraft = (...words) => runInProcess({ cwd: folder.path }, ...words);

test('a campaign says that nothing works without faults, stops, and names the errors', async () => {
  const flags = ['--config', 'broken.config.ts', '--workers', '1', '--results', 'all.ndjson'];
  const { code, stdout, stderr } = await seedraft('fuzz', '--seeds', '2..1000', ...flags);
  const text = stdout + stderr;
  expect(text).toContain('The service does not work even without faults: no operation succeeded');
  expect(text).toMatch(/save: never succeeded, (\d+) failed \(\1x HTTP 500\)/);
  expect(text).toMatch(/load: never succeeded, (\d+) failed \(\1x like no note 1\)/);
  expect(text).toMatch(/FAIL inconclusive: no operation succeeded; 4 runs/);
  expect(text).toContain('note: "save" is answered with HTTP 500');
  expect(code).toBe(13);

  const merged = await seedraft('corpus', 'merge', 'all.ndjson', '--json');
  expect(JSON.parse(merged.stdout).outcomes).toMatchObject([
    { operation: 'load', ok: 0 },
    { operation: 'save', ok: 0, errors: [{ message: 'HTTP 500' }] },
  ]);
});

test('a rule that is broken only without faults fails the campaign, and replays', async () => {
  const config = ['--config', 'early.config.ts'];
  const flags = ['--seeds', '1', '--workers', '1', ...config];
  const { code, stdout } = await seedraft('fuzz', ...flags);
  expect([code, stdout]).toEqual([10, expect.stringContaining('an operation succeeded early')]);
  expect(stdout).toContain('seed 1+calm');

  const codeOf = async (...words) => (await seedraft(...words)).code;
  expect(await codeOf('replay', /replay (runs\S+)/.exec(stdout)[1], ...config)).toBe(10);
  expect(await codeOf('run', 'late', '--seed', '1+calm', ...config)).toBe(10);
  expect(await codeOf('run', 'late', '--seed', '1', ...config)).toBe(0);
});

test('a known finding that only the run without faults meets has occurred', async () => {
  const flags = ['--seeds', '1', '--workers', '1', '--config', 'early-known.config.ts'];
  const { code, stdout } = await seedraft('fuzz', ...flags);
  expect([code, stdout]).toEqual([0, expect.stringContaining('nothing is saved early')]);
  expect(stdout).not.toContain('did not occur');
});

test('the summary lists each kind of error, and all of them with --verbose', () => {
  const errors = [...'abcdefgh'].map((message, at) => ({ message, count: 8 - at }));
  const outcomes = [{ operation: 'pay', ok: 1, failed: 36, open: 0, errors }];
  expect(outcomeLines(outcomes, false).join('|')).toBe(
    '  pay: 1 ok, 36 failed|    8x a|    7x b|    6x c|    5x d|    4x e|    and 3 other errors (--verbose)',
  );
  expect(outcomeLines(outcomes, true).at(-1)).toBe('    1x h');
});

test('a lost file is explained by its requests, its writes, and what was not synced', async () => {
  const { play } = await recorderOf('notes/seedraft.config.ts');
  const faults = [{ at: '900ms', crash: 'notes-1', disk: 'dropped', restart: '1ms' }];
  const { recording } = play({ workload: { for: '3s', clients: 3, rate: 30 }, faults });
  const [note] = recording.header.sentence!.split(' ');
  const steps = relevantPast(recording).steps.flatMap(({ why }) => why.split('; '));

  const story = [
    `begins operation \\d+ \\(save "${note}"\\)`,
    `notes-1 receives PUT /${note} from client-\\d on connection \\d`,
    `notes-1 writes 4 bytes to /data/${note}`,
    `notes-1 syncs /data/${note}`,
    'crash: notes-1 crashes',
    `notes-1 loses /data/${note}: its folder was not synced`,
    `notes-1 receives GET /${note} `,
    'returns "false"',
  ];
  expect(steps.join('\n')).toMatch(new RegExp(story.join('[^]*')));
  expect(steps.filter((step) => /note-\d/.test(step) && !step.includes(note!))).toEqual([]);
  expect(recording.header.diagnosis!.details[0]).toContain(`loses /data/${note}`);
  expect(recording.messages.map(({ type }) => type)).not.toContain('ack');
});

test('a fault during a traced operation is shown, although many later ones strike its host', async () => {
  const { play } = await recorderOf('notes/seedraft.config.ts');
  const step = (at, by) => ({ at: `${at}ms`, 'wall-clock-step': 'notes-1', by });
  const crash = { at: '900ms', crash: 'notes-1', disk: 'dropped', restart: '1ms' };
  const explained = (...faults) => {
    const workload = { for: '3s', clients: 3, rate: 30 };
    const { recording } = play({ workload, faults: [crash, ...faults] });
    const { steps } = recording.header.diagnosis;
    const saved = steps.find(({ why }) => why.includes('receives PUT'));
    return {
      text: steps.map(({ why }) => why).join('\n'),
      savedAt: recording.events[saved.event].time,
    };
  };
  const savedAt = explained().savedAt / 1000;
  const later = [1, 2, 3, 4, 5, 6].map((n) => step(899 + n / 10, '1ms'));
  expect(explained(step(savedAt, '777ms'), ...later).text).toContain('777 ms');
});

describe('requests that carry no value of their operation', () => {
  const traceOf = async (workload) => {
    const { play } = await recorderOf('tickets/seedraft.config.ts');
    const { recording } = play({ workload });
    const steps = relevantPast(recording).steps.map(({ why }) => why);
    return { rule: recording.header.rule, trace: steps.join('\n') };
  };

  test('are followed by their times, to both writes of a lost update', async () => {
    const { rule, trace } = await traceOf({ for: '3s', clients: 2, rate: 20 });
    expect(rule).toBe('tickets differ');
    expect(trace).toMatch(/store-1 receives data set (\d+) .*store-1 receives data set \1 /s);
  });

  test('are missing, which is explained by the connection that was closed earlier', async () => {
    const { rule, trace } = await traceOf({ for: '9s', clients: 1, rate: 1 });
    expect(rule).toBe('ANSWERED');
    expect(trace).toMatch(/store-1 closes connection 2, idle for 1\.0\d\d s/);
  });
});

test('a limit that a program catches is reported, and makes a violation inconclusive', async () => {
  const { play } = await recorderOf('notes/limited.config.ts');
  const { result } = play({ workload: { for: '1s', clients: 1 } });
  expect(result.verdict).toBe('pass');
  expect(caveatLines(result)).toEqual([
    expect.stringMatching(/client calls child_process.spawn.*limited-client.js:7.*not simulated/),
    expect.stringContaining('Array.prototype.newest'),
  ]);

  expect(play({ workload: { for: '1s', clients: 2 } }).result).toMatchObject({
    verdict: 'inconclusive',
    reason: expect.stringMatching(/spawn.*"a saved note stays" was broken: the note is gone$/),
  });
});
