/** What a member's end of a client connection needs, in the node and in the simulator. */

export { DIAL_OPTIONS } from './dial.ts';
export { type ReplyKind, replyKindOf, SendQueue } from './send-queue.ts';
export { encodeEventValue, eventFrame, type OutgoingFrame, sharingPort } from './shared-frames.ts';
