import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Config, loadConfig } from 'seedraft';
import { TempProject } from '../tools/temp-project.ts';

/** Classic mistakes of Paxos and leases, as edits of examples/multi-paxos: [file, right, wrong]. */
export const PAXOS_MISTAKES: Readonly<Record<string, readonly [string, string, string]>> = {
  'a promise is not stored': ['acceptor.ts', "this.#out.write('promised', ballot);", ''],
  'an acceptance is sent before it is durable': [
    'acceptor.ts',
    "sendWhenDurable(from, { type: 'Accepted'",
    "send(from, { type: 'Accepted'",
  ],
  'a new leader takes the first proposal, not the highest': [
    'proposer.ts',
    ' || proposal.ballot > known.ballot',
    '',
  ],
  'a repeated acceptance counts twice': ['proposer.ts', ' || open.votes.includes(from)', ''],
  'a lease counts from the arrival of its grant': [
    'member.ts',
    'onGrant(from, message,',
    'onGrant(from, { ...message, sentAt: at },',
  ],
  'a restart forgets a granted lease': ['member.ts', 'this.#acceptor.start(at);', ''],
  'a new leader reads before it has recovered': [
    'proposer.ts',
    ' && this.#learner.applied >= this.#firstOwnSlot',
    '',
  ],
  'a retry is applied twice': ['learner.ts', 'this.#lastOperation.set(client, operation);', ''],
};

/** Returns the example's config, with the mistake of this name if one is given. */
export async function paxosWith(mistake?: string): Promise<Config> {
  const project = new TempProject('examples/multi-paxos');
  try {
    if (mistake !== undefined) {
      const [name, right, wrong] = PAXOS_MISTAKES[mistake]!;
      const file = path.join(project.path, name);
      const text = readFileSync(file, 'utf8');
      if (!text.includes(right)) throw new Error(`${name} no longer has: ${right}`);
      writeFileSync(file, text.replace(right, wrong));
    }
    return await loadConfig(path.join(project.path, 'seedraft.config.ts'));
  } finally {
    project.remove();
  }
}
