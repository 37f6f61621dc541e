/** Users and their sessions. Only the login server may register and log in. */
import { reject } from 'seedraft/server';
import { z } from 'zod';
import { app, identity, loggedIn, testers, userId } from './app.ts';

export const SESSION_DAYS = 30;
/** A user's sessions are limited, so that one command can delete them all. */
const MAX_SESSIONS = 100;

export const commands = {
  register: app.command({
    access: 'server',
    input: z.object({ id: userId, salt: z.string(), hash: z.string() }),
    examples: testers.map(({ id }) => ({ id, salt: '', hash: '' })),
    run: ({ users }, { id, ...password }) =>
      users.has(id) ? reject('NAME_TAKEN') : void users.set(id, password),
  }),
  logIn: app.command({
    access: 'server',
    input: identity.extend({ salt: z.string().default('') }),
    examples: testers,
    run({ users, sessions }, { id, session, salt }, { time }) {
      // The password may have changed while the login server was checking the old one.
      if (users.get(id)?.salt !== salt) return reject('PASSWORD_CHANGED');
      const open = [...sessions.entries({ prefix: [id] })].sort(([, a], [, b]) => b.end - a.end);
      for (const [key] of open.slice(MAX_SESSIONS - 1)) sessions.delete(key);
      sessions.set([id, session], { end: time + SESSION_DAYS * 86_400_000 });
    },
  }),
  logOut: loggedIn.command(
    ({ sessions }, _, { user, session }) => void sessions.delete([user, session]),
  ),
};

export const queries = {
  password: app.query({ access: 'server', input: userId, run: ({ users }, id) => users.get(id) }),
  me: app.query({ access: 'public', run: (_state, _, { caller }) => caller?.id ?? null }),
};

export const expire = app.timer({
  table: 'sessions',
  index: 'end',
  run: ({ sessions }, { key }) => void sessions.delete(key),
});
