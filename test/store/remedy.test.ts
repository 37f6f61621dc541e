/**
 * Proves: the message for a damaged directory says who can restore the missing data, or, if nobody
 * can, which command continues without it.
 */
import { firstConfiguration } from 'seedraft/core';
import { expect, test } from 'vitest';
import { remedyFor, repairRemedy } from '../../packages/store/src/level/remedy.ts';

const cluster = (size: number) =>
  firstConfiguration(
    Array.from({ length: size }, (_, at) => ({
      id: at + 1,
      incarnation: '',
      name: `n${at + 1}`,
      priority: 0,
      role: 'voter' as const,
      peerAddress: `h${at + 1}:7400`,
      clientAddress: `h${at + 1}:7401`,
    })),
  );

test('the remedy for a member that waits for entries depends on whether it has peers', () => {
  expect(repairRemedy('my data', 1, cluster(1))).toMatch(
    /`npx seedraft debug force-configuration 'my data'`.*`npx seedraft restore --help`$/,
  );
  expect(repairRemedy('d', 1, cluster(3))).toMatch(
    /Until a leader .* \(n2, n3 too\) .*`npx seedraft debug force-configuration d --also COPY\.\.\.`$/,
  );
});

test('the remedy for a refused member depends on whether it has peers', () => {
  expect(remedyFor('d', 1, cluster(1))).toMatch(
    /only voter, .* Run `npx seedraft debug force-config/,
  );
  expect(remedyFor('d', 3, cluster(3))).toContain(
    '`npx seedraft serve --data NEW_DIRECTORY --join h1:7401,h2:7401 --peer-listen h3:7400 --client-listen h3:7401`',
  );
  expect(remedyFor('d', null, null)).toContain('--join CLIENT_ADDRESS_OF_ANOTHER_MEMBER');
});
