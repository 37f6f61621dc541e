/**
 * Restores and repairs the data directory of a stopped member.
 *
 * @module seedraft/store/level
 */
export { forceConfiguration, restoreDirectory } from './index.ts';
