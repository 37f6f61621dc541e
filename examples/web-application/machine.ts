/** The definition that members serve, and that the fuzzer tests. */
import { defineMachine } from 'seedraft/server';
import * as accounts from './accounts.ts';
import { app, checkSessions } from './app.ts';
import * as links from './links.ts';

export default defineMachine({
  ...app,
  name: 'links',
  commands: checkSessions({
    ...accounts.commands,
    ...links.commands,
  }),
  queries: checkSessions({
    ...accounts.queries,
    ...links.queries,
  }),
  timers: {
    expire: accounts.expire,
    sweep: links.sweep,
  },
  invariants: {
    'no vote is left behind': ({ links, removed, votes }) =>
      [...votes.keys()].every(([id]) => links.has(id) || removed.has(id)),
  },
});
