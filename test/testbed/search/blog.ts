/** A blog behind a sign-up. `bug` names one mistake, and each needs another part of the search. */
import { defineMachine, reject, table } from 'seedraft';
import { z } from 'zod';

const DAY = 86_400_000;
const STAGES = ['draft', 'submitted', 'reviewed', 'edited', 'approved', 'scheduled', 'published'];
const article = z.object({ article: z.int() });

function userOf({ users }, { caller }) {
  if (!users.has(caller?.id)) throw reject('LOG_IN');
  return users.get(caller.id);
}

export function blog(bug?) {
  const ownArticle = (state, id, context, isOpen = false) => {
    userOf(state, context);
    const row = state.articles.get(id);
    if (row === undefined || (row.author !== context.caller.id && !isOpen))
      throw reject('NOT_YOURS');
    return row;
  };
  const stages = STAGES.slice(1).map((stage, at) => {
    const run = (state, input, context) => {
      const row = ownArticle(state, input.article, context);
      if (row.stage !== STAGES[at]) throw reject('WRONG_STAGE');
      row.stage = stage;
      if (stage === 'published') row.paid = bug === 'workflow' ? row.paid + 5 : 5;
    };
    return [stage, { input: article, run }];
  });

  return defineMachine({
    state: () => ({
      users: table()
        .unique('name', ({ name }) => (bug === 'case' ? name : name.toLowerCase()))
        .index('end', ({ end }) => end),
      articles: table(),
      comments: table(),
      last: 0,
    }),
    caller: { schema: z.object({ id: z.string().min(1).max(40) }), fromToken: (id) => ({ id }) },
    commands: {
      signUp: {
        input: z.string().regex(/^[a-zA-Z]{4,12}$/),
        run({ users }, name) {
          const id = crypto.randomUUID();
          users.set(id, { name, discount: 0, isPro: false, end: null });
          return { id };
        },
      },
      redeem: {
        input: z.string().max(20),
        run(state, code, context) {
          const user = userOf(state, context);
          if (code === 'SPRING-30' && (user.discount === 0 || bug === 'literal'))
            user.discount += 30;
        },
      },
      subscribe(state, _, context) {
        userOf(state, context).end = context.time + DAY;
        context.emit.charge(context.caller.id);
      },
      charged: {
        internal: true,
        input: z.object({ input: z.string(), result: z.boolean() }),
        run({ users }, { input, result }) {
          const user = users.get(input);
          user.isPro = result && (user.end !== null || bug === 'late result');
        },
      },
      write(state, _, context) {
        userOf(state, context);
        state.articles.set(++state.last, { author: context.caller.id, stage: 'draft', paid: 0 });
        return state.last;
      },
      ...Object.fromEntries(stages),
      retract: {
        input: article,
        run(state, input, context) {
          ownArticle(state, input.article, context).stage = 'draft';
        },
      },
      comment: {
        input: article.extend({ text: z.string().max(20) }),
        run(state, input, context) {
          ownArticle(state, input.article, context, true);
          state.comments.set([input.article, ++state.last], input.text);
        },
      },
      remove: {
        input: article,
        run(state, input, context) {
          ownArticle(state, input.article, context, bug === 'anyone deletes');
          state.articles.delete(input.article);
          const range = { prefix: [input.article], limit: bug === 'page' ? 50 : undefined };
          for (const key of state.comments.keys(range)) state.comments.delete(key);
        },
      },
    },
    queries: {
      drafts(state, _, context) {
        userOf(state, context);
        const isShown = ({ author, stage }) =>
          stage === 'draft' && (author === context.caller.id || bug === 'leak');
        return [...state.articles.values()].filter(isShown);
      },
    },
    timers: {
      expire: {
        at: ({ users }) => users.by.end.first()?.end,
        run: ({ users }) => void Object.assign(users.by.end.first(), { isPro: false, end: null }),
      },
    },
    effects: { charge: { input: z.string(), onResult: 'charged', run: (_, { key }) => key } },
    invariants: {
      'names differ': ({ users }) =>
        new Set(Array.from(users.values(), ({ name }) => name.toLowerCase())).size === users.size,
      'one discount': ({ users }) => [...users.values()].every(({ discount }) => discount <= 30),
      'a subscription ends': ({ users }) =>
        [...users.values()].every(({ isPro, end }) => !isPro || end !== null),
      'paid once': ({ articles }) => [...articles.values()].every(({ paid }) => paid <= 5),
      'no comment without its article': ({ articles, comments }) =>
        [...comments.keys()].every(([id]) => articles.has(id)),
    },
  });
}

export const rules = {
  'only its author changes an article': ({ caller, changes }) =>
    changes.every(
      ({ table, before }) => table !== 'articles' || !before || before.author === caller?.id,
    ),
  'drafts are private': ({ f, caller, result = [] }) =>
    f !== 'drafts' || result.every(({ author }) => author === caller.id),
};
