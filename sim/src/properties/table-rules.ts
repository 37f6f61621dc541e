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
    definition: "A key's command takes effect once, and every repeat gets the first answer.",
    antecedent: 'commands with a key that had been used',
    catches: [],
  },
  {
    id: 'S32',
    name: 'Live queries are true and current',
    definition: "A live query gives its caller's results, in order, and in the end the latest.",
    antecedent: 'results that clients took',
    catches: [],
  },
  {
    id: 'S33',
    name: 'A slow handler harms only its own call',
    definition:
      'Handlers leave a member time for Raft, and only one that has used up its time fails for that.',
    antecedent: 'handlers that took time',
    catches: [],
  },
];
