/** Each member draws another id, since a definition without tables runs on all of them. */
import { defineMachine } from 'seedraft';

export default defineMachine({
  name: 'diverging',
  state: () => ({ id: '' }),
  commands: {
    draw(state) {
      state.id = crypto.randomUUID();
    },
  },
});
