/**
 * Runs the scripts of the GitHub Action and of the Indexed Job, taken from their files, over a few
 * seeds. Proves: the results of their shards add up.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { EXIT } from '../../packages/support/src/exit-codes.ts';
import { runInProcess } from '../tools/in-process.ts';
import { shareSimulatorThread } from '../tools/warm-thread.ts';

shareSimulatorThread();

const root = fileURLToPath(new URL('../..', import.meta.url));
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-campaigns-'));
afterAll(() => rmSync(place, { recursive: true, force: true }));

function bash(script: string, cwd: string, env: Record<string, string>): string {
  return execFileSync('bash', ['-euo', 'pipefail', '-c', script], {
    cwd,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    stdio: 'pipe',
  });
}

async function merged(...files: string[]): Promise<unknown> {
  const { stdout } = await runInProcess({}, 'corpus', 'merge', ...files, '--json');
  return JSON.parse(stdout);
}

test('the Action: inputs become arguments, shards add up, and the summary is there', async () => {
  const file = readFileSync(path.join(root, 'deploy/github-action/action.yml'), 'utf8');
  const [{ run, env }] = parse(file).runs.steps as [{ run: string; env: Record<string, string> }];
  const inputs = Object.keys(parse(file).inputs);
  const used = Object.values(env).map((value) => /inputs\.(\S+)/.exec(value)![1]!);
  expect(inputs).toEqual(expect.arrayContaining(used));
  symlinkSync(path.join(root, 'node_modules'), path.join(place, 'node_modules'));
  const results = ['1/2', '2/2'].map((shard) => {
    const cwd = path.join(place, shard[0]!);
    mkdirSync(cwd);
    const summary = path.join(cwd, 'summary.md');
    const none = Object.fromEntries(Object.keys(env).map((name) => [name, '']));
    const inputsGiven = {
      SCENARIOS: 'paper/figure-8\npaper/figure-7\n',
      SEEDS: '2',
      SHARD: shard,
      ROOT: 'random',
    };
    const github = { GITHUB_ACTIONS: 'true', GITHUB_STEP_SUMMARY: summary, GITHUB_RUN_ID: '7' };
    bash(run, cwd, { ...none, ...inputsGiven, ...github });
    expect(readFileSync(summary, 'utf8')).toContain('seedraft: passed');
    expect(existsSync(path.join(cwd, 'seedraft-artifact/junit.xml'))).toBe(true);
    return path.join(cwd, 'seedraft-artifact/results.ndjson');
  });
  expect(await merged(...results)).toMatchObject({
    exitCode: 0,
    seeds: '1..2',
    runs: 4,
    missing: null,
    failed: 0,
  });
});

test("the Action's recipe merges whatever the shards do, and fails if one has", () => {
  const file = readFileSync(path.join(root, 'deploy/github-action/action.yml'), 'utf8');
  const { fuzz, merge } = parse(
    file
      .match(/^# {3}.*/gm)!
      .join('\n')
      .replaceAll(/^#/gm, ''),
  ).jobs;
  expect([fuzz.strategy['fail-fast'], merge.if]).toEqual([false, 'always()']);
  const after = (result: string) => () =>
    bash(merge.steps.at(-1).run.replace(/\$\{\{ needs.fuzz.result }}/, result), place, {});
  expect(after('success')).not.toThrow();
  expect(after('failure')).toThrow();
});

test('the Indexed Job: as many shards as completions, each with results of its own', async () => {
  const { spec } = parse(readFileSync(path.join(root, 'deploy/fuzz-job.yaml'), 'utf8'));
  const pod = spec.template.spec;
  // The image's user, who could not write to a volume owned by root.
  expect(pod.securityContext).toEqual({ runAsNonRoot: true, runAsUser: 1000, fsGroup: 1000 });

  // Exit codes that a retry would repeat: all but an internal error and an interruption.
  const [rule] = spec.podFailurePolicy.rules;
  const { safety, liveness, nondeterminism, inconclusive, vacuity, unfinished, usage } = EXIT;
  expect(rule.onExitCodes.values).toEqual([
    safety,
    liveness,
    nondeterminism,
    inconclusive,
    vacuity,
    unfinished,
    usage,
  ]);

  const [container] = pod.containers;
  const [script] = container.args as [string];
  expect(container.command).toEqual(['sh', '-c']);
  expect(/--shard "\$\(\(JOB_COMPLETION_INDEX \+ 1\)\)\/(\d+)"/.exec(script)![1]).toBe(
    String(spec.completions),
  );

  const folder = path.join(place, 'job');
  mkdirSync(folder);
  // Each shard runs one seed of one scenario instead of 10,000 of the swarm. All else is unchanged.
  const small = script
    .replace('exec node', `cd ${root} && exec node`)
    .replace('fuzz swarm', 'fuzz paper/figure-8')
    .replace('--seeds 160000', '--seeds 16')
    .replaceAll('/results', folder);
  for (const index of ['0', '15']) bash(small, root, { JOB_COMPLETION_INDEX: index });
  expect(await merged(path.join(folder, '0.ndjson'))).toMatchObject({
    seeds: '1..1',
    exitCode: 13,
  });
  expect(await merged(path.join(folder, '15.ndjson'))).toMatchObject({ seeds: '16..16' });
});
