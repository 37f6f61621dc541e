/**
 * Proves that the test which `shrink` writes fails as long as its bug is there, whatever else is
 * edited, and passes once the bug is fixed.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { runInProcess } from '../../tools/in-process.ts';
import { seedsToTry } from '../../tools/seeds.ts';
import { Project } from './project.ts';
import { edited, SUBJECTS } from './subjects.ts';

const project = new Project();
afterAll(() => project.remove());

/**
 * Rewrites a generated test to use `loadConfig`. With an imported config, a failing test would have
 * to search for the config's file, which is slow.
 */
const withLoadedConfig = (text: string): string =>
  text.replace(
    /^import config from (.*);$/m,
    "import { loadConfig } from 'seedraft';\nconst config = await loadConfig(new URL($1, import.meta.url));",
  );

/**
 * The file for a definition with tables ends with a second test, which searches for the finding.
 * After an unrelated edit, the saved calls must fail without its help.
 */
const withoutSearch = (text: string): string => text.replace(/^test\("no search finds.*/ms, '');

describe.each(Object.entries(SUBJECTS))('the generated regression test of %s', (name, subject) => {
  const { files, unrelated, shifts, fixes, removals } = subject;
  let kept;
  let ran;

  beforeAll(async () => {
    const cwd = project.write(`${name}/original`, files);
    let folder = null;
    for (const seed of seedsToTry(1)) {
      const words = ['run', 'scenario.yaml', '--seed', seed, '--json'];
      ({ folder } = JSON.parse((await runInProcess({ cwd }, ...words)).stdout));
      if (folder !== null) break;
    }
    await runInProcess({ cwd }, 'shrink', folder, '--runs', '60', '--for', '5m');
    const file = readdirSync(path.join(cwd, folder, 'shrunk')).find((one) => one.endsWith('.txt'));
    kept = project.read(name, 'original', folder, 'shrunk', file);

    const edits = {
      unrelated,
      shift: shifts,
      fix: fixes.map(([edit]) => edit),
      removal: removals.map(([edit]) => edit),
    };
    for (const [kind, all] of Object.entries(edits))
      for (const [at, edit] of all.entries()) {
        const text = kind === 'unrelated' ? withoutSearch(kept) : kept;
        const isLoaded = kind === 'removal' || kind === 'unrelated';
        project.write(`${name}/edited/${kind}-${at}`, {
          ...edited(files, edit),
          'kept.test.ts': isLoaded ? withLoadedConfig(text) : text,
        });
      }
    ran = await project.vitest(`${name}/edited`);
  });
  function resultOf(kind, at) {
    const { statuses, message } = ran.files[`${kind}-${at}/kept.test.ts`];
    return { status: statuses.find((one) => one !== 'passed') ?? statuses[0], message };
  }

  test('contains the calls, steps or faults that caused the failure', () => {
    expect(kept).toMatch(subject.holds);
  });

  test('fails with its bug after each of ten unrelated edits', () => {
    expect(unrelated.map((_, at) => resultOf('unrelated', at))).toEqual(
      Array(10).fill({ status: 'failed', message: expect.stringMatching(subject.bug) }),
    );
  });

  test('still finds the bug after an edit that makes the shrunk run miss it', () => {
    for (const at of shifts.keys())
      expect(resultOf('shift', at)).toEqual({
        status: 'failed',
        message: expect.stringMatching(subject.bug),
      });
  });

  test('passes after a fix, and notes any step that the fix has made impossible', () => {
    for (const [at, [, note = '']] of fixes.entries()) {
      expect(resultOf('fix', at)).toEqual({ status: 'passed', message: '' });
      expect(ran.output).toMatch(note);
    }
  });

  test('fails with an explanation if it refers to something that was removed', () => {
    for (const [at, [, message]] of removals.entries())
      expect(resultOf('removal', at)).toEqual({
        status: 'failed',
        message: expect.stringMatching(message),
      });
  });
});
