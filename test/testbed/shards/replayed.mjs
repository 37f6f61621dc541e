import { defineMachine } from 'seedraft';

// Only a refund before any other command divides by zero, which few clusters try.
const least = Number(process.env.HAS_BUG) ? 0 : 1;
export default defineMachine({
  state: () => ({ calls: 0, mean: 0 }),
  commands: {
    sell: (state) => ++state.calls,
    view: (state) => ++state.calls,
    refund(state) {
      state.mean = 1 / Math.max(least, state.calls++);
    },
  },
  invariants: { 'the mean is a number': ({ mean }) => Number.isFinite(mean) },
});
