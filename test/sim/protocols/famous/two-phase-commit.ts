/** Two-phase commit that is correct only on links that neither repeat nor reorder messages. */
import assert from 'node:assert';
import { defineProtocol } from '../../../../sim/src/index.ts';
import { memberOf } from './member.ts';

function coordinator({ roles, records }, { sendWhenDurable, write, wakeIn }) {
  let transaction = records.get('transaction') ?? 0;
  let missing = Infinity;
  return {
    state: () => transaction,
    Start: () => wakeIn(100),
    Tick() {
      [transaction, missing] = [transaction + 1, roles.participant.length];
      write('transaction', transaction);
      sendWhenDurable(roles.participant, { type: 'Prepare', transaction });
      wakeIn(100);
    },
    Yes(message) {
      if (message.transaction !== transaction) return;
      missing -= 1;
      if (missing === 0) sendWhenDurable(roles.participant, { type: 'Commit', transaction });
    },
  };
}

function participant({ suffers }, { sendWhenDurable, write }) {
  let commits = [];
  return {
    state: () => commits,
    Prepare({ transaction }, from) {
      if (suffers('out-of-space')) return;
      write(`prepared/${transaction}`, true);
      sendWhenDurable(from, { type: 'Yes', transaction });
    },
    Commit({ transaction }) {
      commits = [...commits.slice(-1), transaction];
    },
  };
}

function check({ members }) {
  const participants = members.filter(({ role }) => role === 'participant');
  for (const { name, state } of participants) {
    if (!state?.length) continue;
    const last = state.at(-1);
    assert(state.length === 1 || state[0] < last, `${name} commits transaction ${last} late`);
    for (const other of participants)
      assert(
        other.records.has(`prepared/${last}`),
        `${other.name} did not prepare transaction ${last}`,
      );
  }
}

export const twoPhaseCommit = {
  name: 'two-phase commit on ordered links',
  create: () =>
    defineProtocol({
      name: 'two-phase commit on ordered links',
      roles: { coordinator: 1, participant: 'rest' },
      sizes: [3, 4],
      messages: ['Prepare', 'Yes', 'Commit'],
      without: ['duplicate', 'reorder'],
      faults: ['out-of-space'],
      member: memberOf((ports, actions) =>
        (ports.role === 'coordinator' ? coordinator : participant)(ports, actions),
      ),
      rules: [
        {
          name: 'commits',
          definition: 'Participants commit in order, and only what all have prepared.',
          watch: () => ({ check }),
        },
      ],
    }),
  mistakes: {},
};
