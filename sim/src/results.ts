/** The part of `#simulator` with which a thread counts results without loading the simulator. */
export { NO_SUCCESS, OutcomeSums } from './engine/outcomes.ts';
export { formatDuration } from './time/format-duration.ts';
export { identityText, knownEntryOf } from './violations/identity.ts';
