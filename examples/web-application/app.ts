/** The tables, who the caller is, and the guards that check the caller's session. */
import { errors, jwtVerify } from 'jose';
import { defineBase, reject, table } from 'seedraft/server';
import { z } from 'zod';

export interface Link {
  url: string;
  tags: string[];
  owner: string;
}

export function secret() {
  const { JWT_SECRET = '' } = process.env;
  if (JWT_SECRET.length >= 32) return new TextEncoder().encode(JWT_SECRET);
  throw new Error(
    'Set JWT_SECRET to the same 32 or more characters on all members and login servers.',
  );
}

export const userId = z
  .string('Enter a name.')
  .regex(/^[a-z0-9]{2,30}$/, 'A name has 2 to 30 small letters or digits.');
export const identity = z.object({ id: userId, session: z.string().max(100) });
export const testers = ['ada', 'bob'].map((id) => ({ id, session: 'test' }));

export const app = defineBase({
  state: () => ({
    users: table<string, { salt: string; hash: string }>(),
    sessions: table<[user: string, session: string], { end: number }>().index(
      'end',
      ({ end }) => end,
    ),
    links: table<number, Link>()
      .unique('url', ({ url }) => url)
      .multiIndex('tag', ({ tags }, id) => tags.map((tag) => [tag, id])),
    votes: table<[link: number, user: string], true>(),
    removed: table<number, { at: number }>(),
    lastLink: 0,
  }),
  caller: {
    schema: identity,
    async fromToken(token) {
      try {
        return (await jwtVerify(token, secret(), { algorithms: ['HS256'] })).payload;
      } catch (error) {
        // Only a bad token gets 401. A mistake of the server is logged, and gets 503.
        return error instanceof errors.JOSEError ? undefined : reject('TRY_AGAIN', error);
      }
    },
    examples: testers,
  },
});

export type State = ReturnType<typeof app.state>;

/** A token stays valid after a logout, so its caller counts only while the session exists. */
const activeCaller = ({ sessions }: State, caller?: z.infer<typeof identity>) =>
  caller && sessions.has([caller.id, caller.session]) ? caller : undefined;

export const loggedIn = app.guard((state, context) => {
  const caller = activeCaller(state, context.caller);
  return caller ? { user: caller.id, session: caller.session } : reject('LOG_IN');
});

const anybody = app.guard((state, context) => ({
  // A live query that reads the caller must run once per user, so read it only on demand.
  get caller() {
    return activeCaller(state, context.caller);
  },
}));

/**
 * Makes each operation need a session, unless it has `access` or `internal`. A public operation
 * sees a user who has logged out as a visitor.
 */
export function checkSessions<Operations extends object>(operations: Operations) {
  const guarded = Object.entries(operations).map(([name, operation]) => {
    const guard = operation.access || operation.internal ? anybody : loggedIn;
    // At run time `guard.command` and `guard.query` are the same, so this serves queries too.
    return [name, guard.command(operation)];
  });
  return Object.fromEntries(guarded) as Operations;
}
