/**
 * Encodes the core's writes for a log file of your own.
 *
 * @module seedraft/store
 */
export { decodeWrites, encodeWrites } from './index.ts';
