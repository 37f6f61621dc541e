import { defineMachine } from 'seedraft';
import * as z from 'zod';

function split(state, size) {
  for (let left = 100; left > 0; left -= size) state.parts += 1;
}

export default defineMachine({
  state: () => ({ parts: 0 }),
  commands: { split: { input: z.int().min(0).max(2), run: split } },
});
