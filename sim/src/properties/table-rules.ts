/**
 * S30 to S33, which only a definition with tables can break. They need its rows, so
 * packages/testbed/src/machine/tables checks them; violations/checks.ts lists their
 * checks. Their planted bugs are in test/mutants/planted/applications.ts.
 */
import type { RuleDefinition } from './rule.ts';

export const TABLE_RULES: readonly RuleDefinition[] = [
  {
    id: 'S30',
    name: 'Effects run at least once',
    definition:
      'An effect runs only after its commit, and at least once. Its result takes effect once.',
    antecedent: 'runs of effects',
    catches: [],
  },
  {
    id: 'S31',
    name: 'Idempotency keys hold',
    definition:
      'A command with an idempotency key takes effect once, and every retry gets the first answer.',
    antecedent: 'commands with a key that had been used',
    catches: [],
  },
  {
    id: 'S32',
    name: 'Live queries are true and current',
    definition:
      "A live query delivers its own caller's results in order, and eventually delivers the latest result.",
    antecedent: 'results that clients took',
    catches: [],
  },
  {
    id: 'S33',
    name: 'A slow handler harms only its own call',
    definition:
      'Handlers leave a member enough time to run Raft. A handler fails with a timeout only if it has used up its own time. A bad row leaves most of the time to the other rows and to commands.',
    antecedent: 'handlers that took time',
    catches: [],
  },
];
