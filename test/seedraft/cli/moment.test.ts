/** Proves which texts name a moment. */
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { numberIsEntry, parseMoment } from '../../../packages/seedraft/src/cli/shared/moment.ts';

const parse = (text) => parseMoment('--to', text, new Date(2030, 0, 31, 23, 59));

test.each([
  ['4711', { index: 4711 }],
  ['1893456001000000', { index: 1893456001000000 }],
  ['2030-01-31T14:02Z', { date: Date.UTC(2030, 0, 31, 14, 2) }],
  ['2030-01-31 14:02:03.456789 +0100', { date: Date.UTC(2030, 0, 31, 13, 2, 3, 456) }],
  ['2030-01-31t14:02:03-05:30', { date: Date.UTC(2030, 0, 31, 19, 32, 3) }],
  ['2030-01-30T14:02', { date: new Date(2030, 0, 30, 14, 2).getTime() }],
  ['2030-01-31 14:02:03+00', { date: Date.UTC(2030, 0, 31, 14, 2, 3) }],
  ['2030-01-31 14:02:03,5-05', { date: Date.UTC(2030, 0, 31, 19, 2, 3, 500) }],
  ['2030-01-31 14:02 UTC', { date: Date.UTC(2030, 0, 31, 14, 2) }],
  ['2030-01-30', { date: new Date(2030, 0, 30).getTime() }],
  ['2030-01-30 UTC', { date: Date.UTC(2030, 0, 30) }],
  ['20300131T140203.456Z', { date: Date.UTC(2030, 0, 31, 14, 2, 3, 456) }],
  ['20300131T140203.456Z-entry-17.backup', { index: 17 }],
  ['9:05', { date: new Date(2030, 0, 31, 9, 5).getTime() }],
])('%s', (text, moment) => expect(parse(text)).toEqual(moment));

test.each([
  '',
  'yesterday',
  '2030-02-30',
  '2030-01-31T',
  '2030-02-30T10:00Z',
  '2030-13-01T10:00',
  '24:00',
  '14:60',
  '0816',
  '14:02+99:99',
  '-1',
  '1e3',
  '9'.repeat(17),
])('"%s" is refused', (text) => expect(() => parse(text)).toThrow(/give a time such as/));

test('today is the day in the given zone', () => {
  const at = (text) => parseMoment('--to', text, new Date('2030-01-31T23:30Z')).date;
  expect([at('23:10Z'), at('00:10+01:00')]).toEqual(Array(2).fill(Date.parse('2030-01-31T23:10Z')));
});

test('a local time that daylight saving time doubles or skips is refused with both offsets', () => {
  vi.stubEnv('TZ', 'Europe/Berlin');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(() => parse('2030-10-27 02:30')).toThrow(/twice.*T02:30\+02:00 or .*T02:30\+01:00/);
  expect(() => parse('2030-03-31 02:30')).toThrow(/not at all.*T02:30\+01:00 or .*T02:30\+02:00/);
  expect(parse('2030-10-27 03:00').date).toBe(Date.parse('2030-10-27T02:00Z'));
});

test.each([
  [1400, '14:00'],
  [1893456000, '2030-01-01T00:00:00.000Z'],
  [1893456000123, '2030-01-01T00:00:00.123Z'],
  [20300131, '2030-01-31'],
])('the error for the log index %i, which looks like a time, suggests writing %s', (index, time) =>
  expect(numberIsEntry(index)).toContain(`write ${time}`),
);

test('any digits in the shape of a time give a date or that message', async () => {
  await fc.assert(
    fc.property(fc.stringMatching(/^\d{4}-[01]\d-[0-3]\dT[0-2]\d:\d\d(Z|[+-]\d{4})?$/), (text) => {
      try {
        return parse(text).date > 0;
      } catch (error) {
        return /give a time such as/.test(error.message);
      }
    }),
  );
});
