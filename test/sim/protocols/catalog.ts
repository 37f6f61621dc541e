/**
 * Lists the test protocols with the bugs that can be planted in each, for benchmarks and campaigns.
 */
import { FAMOUS } from './famous/index.ts';
import { PUBLISHED } from './published.ts';

export default [
  ...PUBLISHED.map(([name, create, mistakes]) => ({ name, create, mistakes })),
  ...FAMOUS,
];
