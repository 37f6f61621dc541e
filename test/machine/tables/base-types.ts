/**
 * Proves, by being compiled with the build: handlers of a base get their types, and clients those
 * of the handlers and their guards. Nothing here runs. declarations.system.test.ts compiles it too.
 */
import { createNode, defineBase, defineConfig, defineMachine, reject, table } from 'seedraft';
import { connect as connectPage } from 'seedraft/browser';
import { connect } from 'seedraft/client';
import { z } from 'zod';

export const app = defineBase({
  state: () => ({
    users: table<string, { tags: string[]; age: number }>()
      .multiIndex('tag', ({ tags }) => tags)
      .multiIndex('aged', ({ tags, age }) => tags.map((tag) => [tag, age])),
    untyped: table(),
  }),
  caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
  effects: {
    mail: { input: z.string(), run: (to, { key }) => to.trim() + key, onResult: 'mailed' },
  },
});

export const loggedIn = app.guard(({ users }, { caller }) => {
  const user = caller && users.get(caller.id);
  return caller && user ? { caller, user } : reject('LOG_IN');
});
export const adult = loggedIn.guard(
  (_, { user }) => user.age >= 18 || reject('TOO_YOUNG', { age: user.age }),
);
export const { command, query, guard, timer } = app;
// @ts-expect-error A guard cannot return false.
app.guard((_, { caller }) => caller !== undefined);

export const tag = adult.command({
  input: z.string().default('new'),
  examples: ['a'],
  run(_, text, { caller, user, emit }) {
    emit.mail(caller.id);
    // @ts-expect-error The input has another type.
    emit.mail(1);
    return user.tags.includes(text) ? reject('TAGGED') : user.tags.push(text);
  },
});
export const mailed = command({ internal: true, input: z.unknown(), run() {} });
export const secret = query({ access: 'server', run: ({ users }) => users.by.tag.getKey('a') });
export const remind = timer({
  at: ({ users }) => users.first()?.age,
  run: (_, { emit }) => emit.mail(''),
});

export const own = query(({ users }, _, { caller }) => {
  // @ts-expect-error: without a caller, this would count the whole index
  users.by.tag.count(caller?.id);
  return users.by.tag.count('a') + users.by.aged.count(['a', 1]) + users.by.tag.count();
});

export const machine = defineMachine({
  ...app,
  commands: {
    tag,
    mailed,
    leave: loggedIn.command(({ users }, _, { caller }) => users.delete(caller.id)),
    inline: { access: 'server', run: (_, __, { caller, emit }) => emit.mail(caller?.id ?? '') },
  },
  queries: {
    secret,
    count: query({
      access: 'public',
      input: z.string(),
      run: ({ users }, one) => users.by.aged.count({ prefix: [one] }),
    }),
    now: (_, __, { time }) => time,
  },
  timers: { remind },
});

// @ts-expect-error A command is no query.
defineMachine({ ...app, commands: { mailed }, queries: { tag } });

export const config = defineConfig({ machine });
export const node = await createNode({ id: 1, address: '', data: '', machine });
export const server = await connect({ endpoints: [], machine });
export const page = connectPage<typeof machine>({ urls: [] });

try {
  (await page.commands.tag()) satisfies number;
  (await page.commands.leave()) satisfies boolean;
  (await page.queries.count('a')) satisfies number;
  (await server.queries.secret()) satisfies string | undefined;
  // @ts-expect-error The input has another type.
  await page.queries.count(1);
  // @ts-expect-error It takes no input.
  await page.commands.leave(1);
  // @ts-expect-error No client can call it.
  server.commands.mailed;
  // @ts-expect-error Only the server can call it.
  page.live.secret;
  // @ts-expect-error Only the server can call it.
  page.commands.inline;
} catch (error) {
  if (!page.isRejection(error)) throw error;
  if (error.code === 'TOO_YOUNG') error.details.age satisfies number;
  if (error.code === 'LOG_IN' || error.code === 'TAGGED') error.details satisfies undefined;
  error.issues?.[0]?.path[0] satisfies string | number | undefined;
}
