import {
  defineProtocol,
  defineScenario,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../../sim/src/index.ts';

export const SWARM = { swarm: 'all', search: 'time' };
export const SEARCH = { swarm: 'all', search: 'steps' };

export const planOf = (own, scenario, seed = 1) =>
  scenarioToPlan(defineScenario({ name: 'test', ...scenario }), String(seed), subjectOf(own));
export const play = (own, scenario, seed, options) =>
  run(planOf(own, scenario, seed), { own, ...options });
export const seeds = (length) => Array.from({ length }, (_, index) => index + 1);

/** The options for a rule that calls `check` after every event. */
export const watching = (check) => ({
  rules: [{ name: 'watch', definition: '', watch: () => ({ check }) }],
});

/** Each member pings the others ten times a second, and counts its ticks since its start. */
export const pings = (options = {}, writes = true) =>
  defineProtocol({
    name: 'pings',
    messages: ['Ping'],
    moments: ['started', 'third tick'],
    member({ name, members, reached }) {
      let ticks = -1;
      const send = members
        .filter((to) => to !== name)
        .map((to) => ({ to, message: { type: 'Ping' } }));
      return {
        state: () => ticks,
        step({ type, at, request }) {
          if (type === 'Request') return { replies: [{ request: request.id }] };
          if (type !== 'Start' && type !== 'Tick') return undefined;
          ticks += 1;
          if (ticks === 0) reached('started');
          if (ticks === 3) reached('third tick');
          return { deadline: at + 100, send, ...(writes && { persist: { records: { ticks } } }) };
        },
      };
    },
    ...options,
  });
