/**
 * Proves, for definitions with tables: the search without a cluster gives `migrate` rare rows, and
 * findings name the rows of an invariant and a library that keeps random bytes.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { defineMachine, reject, simulate, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { SHORT } from '../../machine/fixtures.ts';
import { recordingOf } from '../../sim/recording/mistakes.ts';
import { temporaryFolder } from '../../tools/members.ts';

const jobs = (more = {}) =>
  defineMachine({
    name: 'jobs',
    state: () => ({ jobs: table() }),
    commands: {
      add: ({ jobs }) => void jobs.set(jobs.size, { step: 0 }),
      advance: ({ jobs }) => (jobs.size === 0 ? reject('NONE') : ++jobs.first().step),
    },
    ...more,
  });

test.each([
  ['throws', (job) => (job.step > 60 ? job.none.step : job), 'MACHINE.upgrade'],
  ['breaks an invariant', (job) => (job.step > 60 ? { step: -1000 } : job), 'MACHINE.invariant'],
])('one seed finds a migration that %s for a late row', async (_, migrate, check) => {
  const invariants = { steps: ({ jobs }) => (jobs.first()?.step ?? 0) >= 0 };
  const config = {
    before: jobs(),
    machine: jobs({ version: 2, migrate: { jobs: migrate }, invariants }),
  };
  expect(simulate(config, 'machine', '1+search')).toMatchObject({
    check,
    calls: expect.arrayContaining([expect.objectContaining({ upgrade: true })]),
  });
});

test('an invariant over two tables is explained by the rows that it read last', () => {
  const machine = defineMachine({
    state: () => ({ owners: table(), pets: table() }),
    commands: {
      adopt({ owners, pets }) {
        owners.set(pets.size, { name: 'ada' });
        pets.set(pets.size, { owner: pets.size });
      },
      leave: ({ owners }) => owners.size > 5 && owners.delete(2),
    },
    invariants: {
      owned: ({ owners, pets }) => [...pets.values()].every(({ owner }) => owners.has(owner)),
    },
  });
  const { details, steps } = recordingOf({ machine }).header.diagnosis;
  expect(details).toContain(
    'The last rows that the invariant read: state.pets.get(2) is {"owner":2}; state.owners has no 2.',
  );
  expect(steps.map(({ why }) => why)).toEqual([
    expect.stringMatching(/adopt.*get\(2\)/),
    expect.stringMatching(/leave.*owners\.get\(2\)/),
  ]);
});

const POOL = `let pool, at = 128;
  exports.id = () => { if (at === 128) [pool, at] = [crypto.getRandomValues(new Uint32Array(128)), 0]; return pool[at++]; };`;
const COUNTER = `let count = 0;
  exports.id = () => [Date.now(), count++, ...crypto.getRandomValues(new Uint8Array(1))].join();`;
const PURE = 'exports.id = () => crypto.getRandomValues(new Uint8Array(1))[0];';

test.each([
  [POOL, 'the package @some/ids keeps a pool of random bytes'],
  [COUNTER, 'the package @some/ids keeps a counter'],
  [PURE, 'Move it into state()'],
])('a finding blames a library only for what it keeps: %#', (source, advice) => {
  const folder = path.join(temporaryFolder(), 'node_modules/@some/ids');
  mkdirSync(folder, { recursive: true });
  writeFileSync(path.join(folder, 'index.js'), source);
  const { id } = createRequire(import.meta.url)(folder);
  let own = 0;
  const add = () => [id(), source === PURE && own++];
  expect(simulate(jobs({ commands: { add } }), SHORT, 1).sentence).toContain(advice);
});

test('inputs are drawn although JSON Schema lacks a step of their schema', () => {
  const input = ({ libraryOptions }) => {
    if (libraryOptions?.errorMode !== 'ignore') throw new Error('"trim" cannot be converted');
    return { type: 'string' };
  };
  const { validate } = z.string().trim()['~standard'];
  const schema = {
    '~standard': { version: 1, vendor: 'valibot', validate, jsonSchema: { input } },
  };
  const machine = jobs({ commands: { add: { input: schema, run: () => null } } });
  expect(simulate(machine, SHORT, 1)).toMatchObject({ verdict: 'pass', untested: [] });
});
