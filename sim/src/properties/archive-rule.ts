/**
 * S34 needs an object store, so raft/archive checks it. Its planted bugs are in
 * test/mutants/planted/archive.ts.
 */
import type { RuleDefinition } from './rule.ts';

export const ARCHIVE_RULE: RuleDefinition = {
  id: 'S34',
  name: 'The archive restores the past',
  definition:
    'A restore from the archive gives the state that the members had. The archive lacks no entry that a member could upload, and can be restored when the leader says so.',
  antecedent: 'replayed entries',
  catches: [],
};
