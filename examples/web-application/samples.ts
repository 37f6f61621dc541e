/** Sample rows for development. dev.mjs writes them after each load, unless their user exists. */
import { testers } from './app.ts';
import { db, logIn } from './login.ts';

export const USER = { id: 'ada', password: 'analytical' };

export async function addSamples() {
  if (await db.queries.password(USER.id)) return;
  const [, token] = await logIn({ ...USER, isNew: true });
  // The page of `seedraft dev` calls as the first tester, who needs a session too.
  const { salt } = (await db.queries.password(USER.id))!;
  await db.commands.logIn({ ...testers[0]!, salt });
  for (const url of ['https://raft.github.io', 'https://jepsen.io/consistency']) {
    const id = await db.commands.share({ url, tags: ['raft'] }, { token });
    await db.commands.vote(id, { token });
  }
}
