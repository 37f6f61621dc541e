/** Links and their votes. */
import { reject } from 'seedraft/server';
import { z } from 'zod';
import { app, loggedIn, type State } from './app.ts';

const tag = z.string().min(1).max(30);
const bounds = z.object({ tag, before: z.int().optional(), from: z.int().optional() });

export const commands = {
  share: loggedIn.command({
    input: z.object({
      url: z
        .string()
        .trim()
        .max(500, 'A link has at most 500 characters.')
        .regex(/^https:\/\/\S+$/, 'A link begins with https:// and has no spaces.'),
      tags: z.array(tag).max(10),
    }),
    run(state, link, { user }) {
      state.links.set(++state.lastLink, { ...link, owner: user });
      return state.lastLink;
    },
  }),
  vote: loggedIn.command({
    input: z.int(),
    run: ({ links, votes }, id, { user }) =>
      links.has(id) ? void votes.set([id, user], true) : reject('NO_LINK'),
  }),
  unvote: loggedIn.command({
    input: z.int(),
    run: ({ votes }, id, { user }) => void votes.delete([id, user]),
  }),
  remove: loggedIn.command({
    input: z.int(),
    run({ links, removed }, id, { user, time }) {
      if (links.get(id)?.owner !== user) return reject('NOT_YOURS');
      links.delete(id);
      removed.set(id, { at: time });
    },
  }),
};

function pageOf({ links }: State, { tag, before = Infinity, from }: z.infer<typeof bounds>) {
  // A page with both bounds grows and shrinks, so that no link moves to another page.
  const limit = from === undefined ? 20 : 1000;
  return [
    ...links.by.tag.entries({
      from: [tag, from ?? 0],
      before: [tag, before],
      reverse: true,
      limit,
    }),
  ];
}

export const queries = {
  count: app.query({
    access: 'public',
    input: tag,
    run: ({ links }, name) => links.by.tag.count({ prefix: [name] }),
  }),
  tagged: app.query({
    access: 'public',
    input: bounds,
    run(state, input) {
      const { links, votes } = state;
      const { tag } = input;
      const page = pageOf(state, input);
      const last = page.at(-1)?.[0] ?? 0;
      return {
        links: page.map(([id, { url }]) => ({
          id,
          url,
          votes: votes.count({ prefix: [id], limit: 10_000 }),
        })),
        hasMore: links.by.tag.count({ prefix: [tag], before: [tag, last], limit: 1 }) > 0,
      };
    },
  }),
  // This is a query of its own, so that all users can share one run of `tagged`.
  voted: loggedIn.query({
    input: bounds,
    run: (state, input, { user }) =>
      pageOf(state, input).flatMap(([id]) => (state.votes.has([id, user]) ? [id] : [])),
  }),
};

export const sweep = app.timer({
  at: ({ removed }) => removed.first()?.at,
  run({ removed, votes }) {
    for (const id of removed.keys({ limit: 1 })) {
      for (const key of votes.keys({ prefix: [id], limit: 500 })) votes.delete(key);
      if (votes.count({ prefix: [id], limit: 1 }) === 0) removed.delete(id);
    }
  },
});
