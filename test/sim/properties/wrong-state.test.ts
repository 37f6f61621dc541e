/** Proves from which round of differing digests on a member must not answer from its state. */
import { test } from 'vitest';
import { WrongState } from '../../../sim/src/raft/checkers/wrong-state.ts';
import { BOUNDS } from '../../../sim/src/violations/bounds.ts';
import { expectViolation } from './violates.ts';

test('a member that answers after enough disputed rounds breaks S23', () => {
  const configuration = { members: [1, 2].map((id) => ({ id, role: 'voter' })) };
  const member = { id: 1, name: 'n1', status: 'up', raft: { configuration } };
  const checker = new WrongState(member, {});
  const answer = () => checker.onReply({ type: 'Query' }, { type: 'Ok' });
  checker.mislead('disputed');
  for (let index = 1; index <= BOUNDS.disputedRounds; index += 1) {
    answer();
    checker.onSend({ from: 1, index, digest: 'aa' });
    checker.hear({ from: 2, index, digest: 'aa' });
    // The leader's next request ends the round.
    checker.hear({ from: 2, index, digest: '' });
  }
  expectViolation('S23.wrong-state', 'must know that its state is wrong', answer);
});
