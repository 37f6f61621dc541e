/**
 * Proves that each kind of race is found in a small shop, and that its corrected version passes.
 */
import { describe, expect, test } from 'vitest';
import { hasServer } from '../servers/installed.ts';
import { findingsIn, search } from './shop.ts';

const like = (pattern) => expect.stringMatching(pattern);
const races = { retry: ['charge'] };

describe.skipIf(!hasServer('postgres') || !hasServer('redis'))('a shop', () => {
  test('shows all its races, once each and the most severe first', async () => {
    const result = await search('everything', { races });
    expect(result).toMatchObject({ verdict: 'violation', rule: 'RACE' });
    expect(Object.entries(findingsIn(result))).toEqual([
      ['sign up', like(/succeeds twice[\s\S]*users: 2 new rows instead of 1/)],
      ['log in', like(/second is refused: HTTP 409.*\nsessions: 2 new rows instead of 1/)],
      ['ann leaves + bob leaves', like(/both succeed[\s\S]*doctors.on_call: false and false/)],
      ['deposit', like(/accounts.balance: \+10 instead of \+20$/)],
      ['charge', like(/after its answer was lost[\s\S]*charges: 2 new rows instead of 1/)],
      ['vote', like(/poll:\*.votes: 1 instead of 2$/)],
      ['bill', like(/invoices.number: \d+ instead of \d+$/)],
    ]);

    const { statements } = result.races.findings.find(({ name }) => name === 'deposit');
    const shown = statements.map(
      ({ request, line, text }) => `${request} ${line} ${text.slice(0, 6)}`,
    );
    expect(shown.filter((one) => one.includes('routes'))).toEqual([
      like(/^0 routes.js:11 SELECT/),
      like(/^1 routes.js:11 SELECT/),
      like(/^1 routes.js:13 UPDATE/),
      like(/^0 routes.js:13 UPDATE/),
    ]);
  });

  test('passes with its locks, despite serial ids, now() and UUIDs, and names what it left out', async () => {
    const result = await search('everything', { races, isFixed: true });
    expect(result).toMatchObject({ verdict: 'pass', races: { notes: [], ordersLeftOut: 0 } });
    expect(result.races.tried).toMatchObject({ twice: 9, users: 2, retry: 1 });
    expect(result.races.notTried).toEqual(
      expect.arrayContaining([
        { kind: 'twice', name: 'count', reason: 'the step changes no data' },
        {
          kind: 'pair',
          name: 'send link + log in',
          reason: 'the second step needs the result of the first',
        },
        { kind: 'users', name: 'sign up', reason: 'they share no data' },
      ]),
    );
  });
});

describe.skipIf(!hasServer('postgres'))('a shop without Redis', () => {
  test('sells its last print to two users', async () => {
    expect(findingsIn(await search('print'))).toEqual({
      buy: like(/at once for the last item\n[\s\S]*items.stock: -2 instead of -1/),
    });
  });

  test('may have a queue with SKIP LOCKED, if the config ignores its column', async () => {
    expect(Object.keys(findingsIn(await search('queue')))).toEqual(['work']);
    expect((await search('queue', { races: { ignore: ['jobs.worker'] } })).verdict).toBe('pass');
  });
});
