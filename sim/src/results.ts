/**
 * The exports of `#simulator` that a thread needs to count results, or to bundle a config, without loading the simulator.
 */
export { NO_SUCCESS, OutcomeSums } from './engine/outcomes.ts';
export { CLASS_COUNTS } from './machine/class-counts.ts';
export { withAmbient } from './time/ambient.ts';
export { formatDuration } from './time/format-duration.ts';
export { ID_HOOKS, isIdPackage } from './time/id-libraries.ts';
export { identityText, knownEntryOf } from './violations/identity.ts';
