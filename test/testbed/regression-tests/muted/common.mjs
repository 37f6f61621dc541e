/** Each config breaks `early` at once, and `late` only in the long scenario. */
export const scenariosWith = (fault, rest = {}) =>
  Object.entries({ brief: '1s', long: '5s' }).map(([name, time]) => ({
    name,
    ...rest,
    workload: { ...rest.workload, for: time },
    liveness: false,
    faults: [{ at: '800ms', for: '10ms', ...fault }],
  }));
