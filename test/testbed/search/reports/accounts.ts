// These accounts confirm their addresses by mailed links. With the bug, a new address is checked
// only when it is requested, so it can be confirmed after another account has taken it.
// The report is https://github.com/and-rad/heyapple/issues/43.
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

// Unlike a real service, this fixture does not hash passwords.
type User = { email: string; password: string; isConfirmed: boolean };
type Link = { userId: number; email: string; expires: number };

const DAY = 86_400_000;
const email = z.email().max(254).toLowerCase();
const password = z.string().min(8).max(72);
const session = z.uuid();

export const create = (hasBug: boolean) =>
  defineMachine({
    name: 'accounts',
    state: () => ({
      users: table<number, User>().index('email', (user) => user.email),
      sessions: table<string, number>().index('user', (userId) => userId),
      links: table<string, Link>().index('expires', (link) => link.expires),
      lastUser: 0,
    }),
    commands: {
      signUp: {
        input: z.object({ email, password }),
        run(state, { email, password }, { time, emit }) {
          if (state.users.by.email.has(email)) return reject('EMAIL_TAKEN');
          const userId = ++state.lastUser;
          const token = crypto.randomUUID();
          state.users.set(userId, { email, password, isConfirmed: false });
          state.links.set(token, { userId, email, expires: time + DAY });
          emit.mail({ to: email, token });
        },
      },
      confirm: {
        input: z.object({ token: z.uuid() }),
        run({ users, links }, { token }, { time }) {
          const link = links.get(token);
          const user = link && users.get(link.userId);
          if (!link || !user || link.expires <= time) return reject('BAD_LINK');
          if (!hasBug && link.email !== user.email && users.by.email.has(link.email)) {
            return reject('EMAIL_TAKEN');
          }
          user.email = link.email;
          user.isConfirmed = true;
          links.delete(token);
        },
      },
      logIn: {
        input: z.object({ email, password }),
        run({ users, sessions }, { email, password }) {
          const [found] = users.by.email.entries({ from: email, to: email });
          if (!found || found[1].password !== password) return reject('BAD_LOGIN');
          if (!found[1].isConfirmed) return reject('UNCONFIRMED');
          const session = crypto.randomUUID();
          sessions.set(session, found[0]);
          return { session };
        },
      },
      logOut: {
        input: z.object({ session }),
        run: ({ sessions }, { session }) => sessions.delete(session),
      },
      changeEmail: {
        input: z.object({ session, email }),
        run({ users, sessions, links }, { session, email }, { time, emit }) {
          const userId = sessions.get(session);
          if (userId === undefined) return reject('LOG_IN');
          if (users.by.email.has(email)) return reject('EMAIL_TAKEN');
          const token = crypto.randomUUID();
          links.set(token, { userId, email, expires: time + DAY });
          emit.mail({ to: email, token });
        },
      },
      closeAccount: {
        input: z.object({ session, password }),
        run({ users, sessions }, { session, password }) {
          const userId = sessions.get(session);
          if (userId === undefined) return reject('LOG_IN');
          if (users.get(userId)!.password !== password) return reject('BAD_LOGIN');
          for (const key of sessions.by.user.keys({ from: userId, to: userId }))
            sessions.delete(key);
          users.delete(userId);
        },
      },
    },
    queries: {
      me: {
        input: z.object({ session }),
        run: ({ users, sessions }, { session }) => users.get(sessions.get(session) ?? 0)?.email,
      },
      isFree: { input: email, run: ({ users }, email) => !users.by.email.has(email) },
    },
    timers: {
      expireLinks: {
        at: ({ links }) => links.by.expires.first()?.expires,
        run({ links }, { time }) {
          for (const token of links.by.expires.keys({ to: time, limit: 100 })) links.delete(token);
        },
      },
    },
    effects: {
      mail: {
        input: z.object({ to: email, token: z.uuid() }),
        run: async (mail, { key }) => console.log('mail', key, mail),
      },
    },
    invariants: {
      'no two accounts share an address': ({ users }) =>
        new Set([...users.values()].map((user) => user.email)).size === users.size,
      'a session belongs to a confirmed account': ({ users, sessions }) =>
        [...sessions.values()].every((userId) => users.get(userId)?.isConfirmed),
    },
  });
