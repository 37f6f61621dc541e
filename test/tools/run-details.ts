/** Runs a property that may fail, for tests of what fast-check finds and how far it shrinks. */
import * as fc from 'fast-check';

export async function runDetails(property, parameters = {}) {
  const { promise, resolve } = Promise.withResolvers();
  const plugins = [() => ({ onAllRunsComplete: resolve })];
  await fc.assert(property, { ...parameters, noDefaultPlugins: true, plugins });
  return promise;
}
