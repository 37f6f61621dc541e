/** A definition with tables whose only handler throws. */
import { defineMachine, table } from 'seedraft';

export default defineMachine({
  name: 'failing',
  state: () => ({ rows: table<number>() }),
  commands: {
    fail() {
      throw new Error('a bug in a handler');
    },
  },
});
