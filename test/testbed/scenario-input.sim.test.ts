/**
 * Proves that scenarios are found by file, folder and shipped name, and that anything else is a
 * UsageError with the location of each problem.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { UsageError } from '../../packages/support/src/exit-codes.ts';
import { parseScenario } from '../../packages/testbed/src/scenario-file.ts';
import { findScenarios } from '../../packages/testbed/src/scenarios.ts';
import { property } from '../tools/property.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-scenarios-'));
afterAll(() => rmSync(place, { recursive: true }));

function file(name: string, text: string | Uint8Array): string {
  const at = path.join(place, name);
  mkdirSync(path.dirname(at), { recursive: true });
  writeFileSync(at, text);
  return at;
}

const namesOf = (...names: string[]): string[] => findScenarios(names).map((source) => source.file);

describe('found', () => {
  test('shipped scenarios are selected all, by theme or by name, without duplicates', () => {
    const all = namesOf();
    expect(all).toContain('paper/figure-8');
    expect(all).not.toContain('schema');
    expect(namesOf('paper')).toEqual(all.filter((name) => name.startsWith('paper/')));
    expect(namesOf('swarm', 'swarm', 'calm')).toEqual(['swarm', 'calm']);
  });

  test('a file or a folder is accepted, without hidden files and dependencies', () => {
    const one = file('tree/b.yaml', 'name: b\n');
    const two = file('tree/deep/a.json', '{"name":"a"}');
    file('tree/node_modules/c.yaml', 'no scenario');
    file('tree/.hidden/d.yaml', 'no scenario');
    file('tree/notes.txt', 'no scenario');
    expect(namesOf(path.join(place, 'tree'))).toEqual([one, two]);
  });
});

describe('refused', () => {
  const refusal = (...names: string[]): string => {
    try {
      findScenarios(names);
    } catch (error) {
      expect(error).toBeInstanceOf(UsageError);
      return (error as Error).message;
    }
    throw new Error('it was accepted');
  };

  test('an unknown scenario, with suggestions', () => {
    expect(refusal('paper/figre-8')).toContain('Did you mean: paper/figure-8');
    expect(refusal('qqq')).toContain('Shipped scenarios: archive, bare, calm, clocks/, commands, ');
  });

  test('a folder without scenarios', () => {
    mkdirSync(path.join(place, 'nothing'), { recursive: true });
    expect(refusal(path.join(place, 'nothing'))).toContain('No scenario files');
  });

  test.each(['machine.ts', 'machine.mjs'])('code in place of a scenario: %s', (name) => {
    const file = path.join(place, name);
    writeFileSync(file, 'export default defineMachine({ state: () => ({}) });');
    expect(refusal(file)).toMatch(/is code, not a scenario.* --config /);
  });

  test('endless or oversized input', () => {
    expect(refusal('/dev/zero')).toBe('/dev/zero is larger than 1 MiB.');
  });

  test.each<[string, string, RegExp]>([
    ['empty', '', /:1:1: the file is empty/],
    ['white space', ' \n\n', /:1:1: the file is empty/],
    ['a list', '- a\n', /:1:1: .*expected object/],
    [
      'an unknown key',
      'name: x\nclustr: {}\n',
      /:2:1: clustr: unknown key.*Did you mean cluster\?/,
    ],
    ['a wrong type', 'name: x\nworkload: { rate: "y" }\n', /:2:13: workload\.rate: .*number/],
    ['no voters', 'name: x\ncluster: { voters: 0 }\n', /:2:12: cluster\.voters: /],
    [
      'a fault at nobody',
      'name: x\ncluster: { voters: 3 }\nfaults:\n  - { at: 1s, crash: n9 }\n',
      /:4:15: faults\[0\]\.target: there is no member n9; this run has n1, n2, n3/,
    ],
    ['a tag', 'name: !thing x\n', /:1:7: Unresolved tag/],
    ['a key twice', 'name: x\nname: y\n', /:2:1: .*unique/],
    ['two documents', 'name: x\n---\nname: y\n', /:2:1: a second YAML document/],
    [
      'a no-break space as indentation',
      'workload:\n\u00a0\u00a0for: 1s\n',
      /:2:1: .*no-break space/,
    ],
    ['a narrow space after a dash', 'faults:\n  -\u202fcrash: n1\n', /:2:4: .*U\+202F/],
    ['a decimal comma in braces', 'network: { drop: 0,05 }\n', /:1:18: .*Write 0\.05/],
    ['nested too deeply', '['.repeat(50_000), /:1:\d+: .*call stack/],
  ])('%s', (name, text, problem) => {
    const at = file(`${name}.yaml`, text);
    const message = refusal(at);
    expect(message).toMatch(problem);
    expect(message.startsWith(at)).toBe(true);
  });

  test('a small file that would become a huge value', () => {
    const lines = ['a: &a [x, x, x, x, x, x, x, x, x]'];
    for (const [from, to] of ['ab', 'bc', 'cd', 'de', 'ef', 'fg']) {
      lines.push(`${to}: &${to} [${Array.from({ length: 9 }, () => `*${from}`).join(', ')}]`);
    }
    expect(refusal(file('bomb.yaml', lines.join('\n')))).toContain('alias count');
  });

  test('all invalid files are reported at once, with at most ten problems each', () => {
    const unknown = Array.from({ length: 14 }, (_, n) => `key${n}: 1`).join('\n');
    const message = refusal(file('many.yaml', `name: x\n${unknown}`), file('one.yaml', 'nam: x'));
    expect(message).toContain('many.yaml: and 4 more problems');
    expect(message).toContain('one.yaml:1:1: ');
  });
});

property([fc.uint8Array({ maxLength: 200 })])(
  'arbitrary bytes give an error message, not a crash',
  (bytes) => {
    expect(parseScenario(new TextDecoder().decode(bytes)).ok).toBe(false);
  },
);
