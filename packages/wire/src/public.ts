/**
 * Encodes the core's messages for a transport of your own.
 *
 * @module seedraft/wire
 */
export { decodeMessage, encodeMessage, type MemberStatus, MessageDecoder } from './index.ts';
