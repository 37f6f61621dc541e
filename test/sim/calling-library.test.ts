/** Proves that a call which a library makes is blamed on that library, with a remedy that fits. */
import { runInThisContext } from 'node:vm';
import { expect, test } from 'vitest';
import { HostUses } from '../../sim/src/machine/host-uses.ts';
import { withoutAmbient } from '../../sim/src/time/ambient.ts';

const inLibrary = (source) => runInThisContext(source, '/app/node_modules/@db/store/read.js');

test("a library's timer names the package, and the user's own does not", () => {
  expect(() => withoutAmbient(inLibrary('() => setTimeout(() => {})'))).toThrow(
    /^setTimeout .* by the package @db\/store: see "Libraries that use/,
  );
  expect(() => withoutAmbient(() => setTimeout(() => {}))).toThrow(/run: take time and random/);
});

test('a variable that a library reads need not be kept in the state', () => {
  const [uses, open] = [new HostUses(), inLibrary('() => process.env.STORE_MODE')];
  withoutAmbient(() => uses.during('open', () => [open(), process.env.OWN_MODE]), true);
  expect(uses.warnings).toEqual([
    expect.stringMatching(/calls the package @db\/store, which uses process.env.STORE_MODE. Give/),
    expect.stringMatching(/\d uses process.env.OWN_MODE, which may differ/),
  ]);
});
