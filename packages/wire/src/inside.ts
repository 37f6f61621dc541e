/**
 * Exports the code that both ends of a client connection need, in production and in the simulator.
 */

export { DIAL_OPTIONS } from './dial.ts';
export { incarnationsOf, isSameCluster } from './incarnations.ts';
export { type ReplyKind, replyKindOf, SendQueue } from './send-queue.ts';
export { encodeEventValue, eventFrame, type OutgoingFrame, sharingPort } from './shared-frames.ts';
