/** Proves: the folder of a run against real processes keeps no secret. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ChaosFolder } from '../../packages/chaos/src/folder.ts';
import { learnFile } from '../../packages/support/src/secrets/learn.ts';
import { defineScenario, scenarioToPlan } from '../../sim/src/index.ts';
import { temporaryFolder } from '../tools/members.ts';

const SECRET = 'Zq7x-of-a-chaos-run';

test('texts are masked, and data is kept unless it holds a secret', () => {
  learnFile('/nowhere/.env', Buffer.from(`KEY=${SECRET}`));
  const plan = scenarioToPlan(defineScenario({ name: 'calm' }), '1');
  const folder = new ChaosFolder(temporaryFolder(), plan, null);
  folder.writeEvents('history', [{ process: 0, type: 'ok', f: 'get', value: SECRET }]);
  folder.writeEnd({ sentence: SECRET }, [SECRET]);
  for (const file of ['history.json', 'history.edn', 'result.json', 'story.txt'])
    expect(readFileSync(path.join(folder.path, file), 'utf8')).toContain('<KEY>');

  writeFileSync(path.join(folder.data, 'log'), 'plain rows');
  expect(folder.dropSecretData()).toBe(false);
  writeFileSync(path.join(folder.data, 'log'), `\0${SECRET}\0`);
  expect(folder.dropSecretData()).toBe(true);
  expect(readdirSync(folder.path)).not.toContain('data');
});
