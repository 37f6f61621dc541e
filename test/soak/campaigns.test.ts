/** Proves that a test runs every campaign that needs no registry, so that none breaks unnoticed. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { RUNNABLE } from '../docs/manual.ts';
import { ROOT } from '../mutants/root.ts';
import { CAMPAIGNS } from './campaigns.ts';

const read = (...parts) => readFileSync(path.join(ROOT, ...parts), 'utf8');
const smoked = readdirSync(path.join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((file) => /\.(system|smoke)\.test\.ts$/.test(file))
  .flatMap((file) => [...read('test', file).matchAll(/\bsmoke\(\s*'([\w-]+)'/g)])
  .map(([, name]) => name);

test.each(Object.entries(CAMPAIGNS))(
  '%s is documented, and has one smoke run or a valid reason for none',
  (name, { command, smoke, provenBy }) => {
    expect(read('test/soak/README.md')).toContain(`\`${name}\``);
    if (provenBy !== undefined) {
      expect(smoked).not.toContain(name);
      expect(provenBy + read(provenBy)).toMatch(new RegExp(`examples/${name}/|'fuzz', '${name}'`));
      expect(provenBy.endsWith('.test.ts') || RUNNABLE.includes(provenBy)).toBe(true);
    } else if (typeof smoke === 'string')
      expect(smoked.filter((one) => one === name)).toEqual([name]);
    else if (smoke.none === 'is the test suite') expect(command).toMatch(/vitest\.mjs run/);
    else {
      const source = command.split(' ')[0].replace(/dist\/(.*)\.js$/, '$1.ts');
      expect(read(source)).toMatch(/'install'|'run', 'site'/);
    }
  },
);
