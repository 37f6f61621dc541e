/**
 * Lists the test protocols with the bugs that can be planted in each, for benchmarks and campaigns.
 */
import { DESCRIBED } from './described.ts';
import { FAMOUS } from './famous/index.ts';
import { PUBLISHED } from './published.ts';

export default [
  ...PUBLISHED.map(([name, create, mistakes]) => ({ name, create, mistakes })),
  ...FAMOUS,
  // These are here for false alarms. Their bugs are listed above.
  ...DESCRIBED.map(({ name, create }) => ({
    name: `${name}, with logRules`,
    create,
    mistakes: {},
  })),
];
