import { defineConfig, program } from 'seedraft/programs';

export default defineConfig({
  programs: {
    a: program('./member.js', { args: ['primary'] }),
    b: program('./member.js', { args: ['standby'] }),
    bystander: program('./idle.js', { ready: false }),
  },
  always: {
    'one leader': ({ exposed }) =>
      !(exposed['a-1']?.leads && exposed['b-1']?.leads) || 'a-1 and b-1 both lead',
  },
  known: [{ rule: 'ALIVE', error: 'RangeError', function: 'giveUp', reason: 'not fixed yet' }],
});
