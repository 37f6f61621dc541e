/** Proves which address wins when a member's settings and the log disagree. */
import { firstConfiguration, type Member } from 'seedraft/core';
import { expect, test } from 'vitest';
import { announcedFacts } from '../../packages/node/src/join/advertised-addresses.ts';
import { corrections } from '../../packages/node/src/join/moved-members.ts';

const logged: Member = {
  id: 1,
  incarnation: 'i',
  name: 'a',
  role: 'voter',
  priority: 0,
  peerAddress: '10.0.0.1:7400',
  clientAddress: '10.0.0.1:7401',
};
const existing = { start: { how: 'existing' } } as const;

/** `now` is the address in the log when the leader checks; `at` is where the member listens. */
function changed(options: object, at: Partial<Member>, movedTo = '', now = logged, before = now) {
  const facts = announcedFacts({ ...existing, ...options }, { ...logged, ...at }, before);
  const [change] = corrections(firstConfiguration([now]), () => ({ facts, movedTo }));
  if (change === undefined || !('member' in change)) return {};
  const { member } = change;
  const names = ['name', 'peerAddress', 'clientAddress'] as const;
  return Object.fromEntries(
    names.flatMap((key) => (member[key] === now[key] ? [] : [[key, member[key]]])),
  );
}

const balanced = { ...logged, clientAddress: 'clients.example:443' };

test.each([
  ['nothing new', {}, {}, '', logged, {}],
  ['a chosen name', { name: 'b' }, {}, '', logged, { name: 'b' }],
  ['a chosen address', { advertise: { client: 'x:1' } }, {}, '', logged, { clientAddress: 'x:1' }],
  [
    'another port',
    {},
    { clientAddress: '10.0.0.1:9' },
    '',
    logged,
    { clientAddress: '10.0.0.1:9' },
  ],
  ['what people gave to clients stays', {}, {}, '', balanced, {}],
  [
    'unless the member has moved',
    {},
    { peerAddress: '10.0.0.2:7400', clientAddress: '10.0.0.2:7401' },
    '10.0.0.2:7400',
    balanced,
    { peerAddress: '10.0.0.2:7400', clientAddress: '10.0.0.2:7401' },
  ],
  ['it listens everywhere', {}, { clientAddress: '0.0.0.0:7401' }, '', logged, {}],
])('%s', (_, options, at, movedTo, now, expected) => {
  expect(changed(options, at, movedTo, now)).toEqual(expected);
});

test('an address that an operator changes while the member runs is kept', () => {
  expect(changed({ name: 'a' }, {}, '', { ...balanced, name: 'z' }, logged)).toEqual({});
});
