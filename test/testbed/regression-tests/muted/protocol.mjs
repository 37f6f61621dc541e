import { defineConfig, defineProtocol } from 'seedraft';
import { scenariosWith } from './common.mjs';

const before = (name, time) => ({
  name,
  definition: `No member has a step after ${time} ms.`,
  watch: () => ({
    check: ({ members }) => (members.some(({ state }) => state > time) ? 'too late' : undefined),
  }),
});

export default defineConfig({
  protocol: defineProtocol({
    name: 'clock',
    members: 1,
    messages: [],
    member() {
      let latest = 0;
      return {
        state: () => latest,
        step() {
          latest += 100;
          return { deadline: latest };
        },
      };
    },
    rules: [before('early', 0), before('late', 3000)],
  }),
  known: [{ rule: 'early', reason: 'later' }],
  scenarios: scenariosWith({ pause: 'n1' }),
});
