import { defineConfig } from 'seedraft/programs';
import early from './early.config.ts';

export default defineConfig({
  ...early,
  known: [{ rule: 'nothing is saved early', reason: 'the rule is made up' }],
});
