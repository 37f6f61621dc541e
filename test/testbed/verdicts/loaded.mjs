import { defineMachine } from 'seedraft';

const YEAR = new Date().getUTCFullYear();

export default defineMachine({
  state: () => ({ invoices: 0 }),
  commands: { invoice: (state) => `${YEAR}-${++state.invoices}` },
});
