/** Proves that an empty list of tokens never opens a port to everybody unnoticed. */

import { expect, test } from 'vitest';
import { Credentials } from '../../packages/node/src/index.ts';
import { problemOf } from '../../packages/server/src/member-options.ts';

const [local, exposed] = ['127.0.0.1', '0.0.0.0'].map((host) => ({ host, port: 1 }));
const tokens = [{ token: 'a-long-enough-token', role: 'admin' }];
const problem = (clients, more) =>
  problemOf({
    start: { how: 'existing' },
    peerListen: local,
    credentials: new Credentials({ clients }),
    ...more,
  });

test.each([{ clientListen: exposed }, { apis: [{ protocol: 'redis', listen: exposed }] }])(
  'beyond loopback it is refused: %j',
  (port) => {
    expect(problem({ tokens: [] }, port)).toContain('Give tokens (at least one), or set insecure');
    expect(problem({ tokens: [], anonymous: 'admin' }, port)).toContain('anyone who can reach');
    expect(problem({ tokens: [] }, { ...port, insecure: true })).toBeNull();
    expect(problem({ tokens: [], anonymous: 'none' }, port)).toBeNull();
    expect(problem({ tokens }, port)).toBeNull();
  },
);

test('on loopback it is allowed', () => {
  expect(problem({ tokens: [] }, { clientListen: local })).toBeNull();
});

test('a reload without tokens keeps the old ones', () => {
  const credentials = new Credentials({ clients: { tokens } });
  credentials.replaceTokens([]);
  expect([credentials.roleOf(''), credentials.roleOf(tokens[0].token)]).toEqual(['none', 'admin']);
});
