import { defineConfig, defineMachine, reject } from 'seedraft';

const RATE = Number(process.env.RATE ?? 2);

const machine = defineMachine({
  state: () => ({ total: 1 }),
  commands: {
    grow: (state) => (state.total = RATE ** (state.total % 5)),
    redeem: () => reject('NO'),
  },
});

const faults = [{ at: '1ms', crash: 'leader' }];
export default defineConfig({
  machine,
  scenarios: [{ name: 'early', workload: { for: '600ms' }, faults, liveness: false }],
});
