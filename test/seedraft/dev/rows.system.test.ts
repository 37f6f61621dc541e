/**
 * Proves that `dev` never deletes rows: after any saves, choices and restarts, every row is in some
 * folder as it was written.
 */
import { mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import * as fc from 'fast-check';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { handlers } from '../../machine/tables/alone.ts';
import { Reloading } from './reloading.ts';

/** Even the migration that succeeds erases every text, so that only a copy can keep it. */
const notes = (version, migrate = () => '') =>
  defineMachine({
    name: 'notes',
    version,
    state: () => ({ notes: table() }),
    ...(version > 1 && {
      migrate: { notes: (row, from) => (from < version ? migrate(row) : row) },
    }),
    commands: handlers({ write: (state, text) => state.notes.set(text, text).get(text) }),
    queries: { texts: (state) => [...state.notes.values()] },
  });

const EDITS = {
  migration: (version) => notes(version + 1),
  'failing migration': (version) => notes(version + 1, (row) => row.missing.text),
  'earlier version': (version) => notes(Math.max(1, version - 1)),
};

/** The user takes the first of `choices` that a problem offers, or else undoes the edit. */
const save = fc.record({
  edit: fc.constantFrom(...Object.keys(EDITS)),
  choices: fc.constantFrom([], ['restore'], ['reset']),
});
/** The first save of each run is made before `dev` starts. */
const runs = fc.array(fc.array(save, { minLength: 2, maxLength: 3 }), {
  minLength: 3,
  maxLength: 5,
});

async function withDev(root, action) {
  const dev = new Reloading(root);
  try {
    return await action(dev);
  } finally {
    await dev.stop();
  }
}

/** Opens each folder as the manual says: in the place of `current`. */
async function storedTexts(root) {
  const texts = [];
  for (const name of readdirSync(root))
    await withDev(path.join(root, `opened-${name}`), async (dev) => {
      renameSync(path.join(root, name), dev.data.current);
      expect(await dev.load(notes(dev.data.version))).toBeNull();
      texts.push(...(await dev.query('texts')));
    });
  return texts;
}

/** Writes a row after each save, and returns the texts. `seen` gets the answers to problems. */
async function play(root, allRuns, seen) {
  const written = [];
  const write = async (dev) => written.push(await dev.command('write', `note ${written.length}`));
  await withDev(root, (dev) => dev.load(notes(1)).then(() => write(dev)));
  for (const saves of allRuns)
    await withDev(root, async (dev) => {
      for (const { edit, choices } of saves) {
        const { version } = dev.data;
        const machine = EDITS[edit](version);
        const problem = await dev.load(machine);
        if (problem !== null) {
          const choice = choices.find((one) => problem.choices.includes(one));
          expect(await dev.load(choice ? machine : notes(version), choice)).toBeNull();
          seen.add(choice ?? 'undo');
        }
        await write(dev);
      }
    });
  return written;
}

test('after any saves, choices and restarts, every row that was written is in some folder', async () => {
  const seen = new Set();
  const property = fc.property(runs, async (allRuns) => {
    const root = mkdtempSync(path.join(tmpdir(), 'seedraft-dev-'));
    try {
      const written = await play(root, allRuns, seen);
      const stored = await storedTexts(root);
      expect(written.filter((text) => !stored.includes(text))).toEqual([]);
    } finally {
      rmSync(root, { recursive: true });
    }
  });
  // Shrinking would start hundreds of members, and the cases are short already.
  await fc.assert(property, { numRuns: 6, plugins: [fc.unbiased()], endOnFailure: true });
  expect(seen).toEqual(new Set(['undo', 'restore', 'reset']));
});
