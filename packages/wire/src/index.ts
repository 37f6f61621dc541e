export {
  type AddressUpdate,
  encodeAddressUpdate,
  readAddressUpdateFrame,
} from './address-update.ts';
export { backupHeaderTuple, readBackupEnd, readBackupHeader } from './backup.ts';
export {
  type Cancel,
  type ClientFrame,
  type ClusterNews,
  type EventFrame,
  encodeClient,
  FLOW_OFFER,
  type Goodbye,
  type Hello,
  type Lane,
  type NodeRequest,
  type Part,
  type Receipt,
  type ReplyFrame,
  type RequestFrame,
  readClientFrame,
  type Welcome,
} from './client.ts';
export { aliveUntil, bytePort, Flow, LEAST_BANDWIDTH, PartDecoder } from './client-flow.ts';
export { decodeMessage, encodeMessage, MessageDecoder } from './core-messages.ts';
export { DIAL_OPTIONS } from './dial.ts';
export * as field from './field.ts';
export {
  decodeFrame,
  encodeFrame,
  FRAME_KIND,
  type Frame,
  FrameDecoder,
  HEADER_BYTES,
  MAX_PAYLOAD_BYTES,
  sealFrame,
  WIRE_VERSION,
} from './frame.ts';
export type { PeerRefusalCode } from './handshake.ts';
export {
  type Authentication,
  encodeHandshake,
  encodeProof,
  encodeRefusal,
  type Handshake,
  NONCE_BYTES,
  PEER_REFUSALS,
  PEER_VERSION,
  type PeerRefusal,
  proofInput,
  readHandshakeFrame,
  readProofFrame,
  readRefusalFrame,
} from './handshake.ts';
export { isSameCluster } from './incarnations.ts';
export {
  decodePeer,
  encodePeer,
  PEER_TYPES,
  type PeerDecoded,
  readPeerFrame,
} from './peer.ts';
export { PeerEncoder } from './peer-encoder.ts';
export { describeTooOld, isTooOld, OLDEST_RELEASE, UPGRADE_REMEDY } from './releases.ts';
export { whyTooManyItems } from './request-size.ts';
export { type ReplyKind, replyKindOf, SendQueue } from './send-queue.ts';
export * as shape from './shapes.ts';
export { encodeEventValue, eventFrame, type OutgoingFrame, sharingPort } from './shared-frames.ts';
export type { HandlerStatus, MemberStatus, Problem } from './status.ts';
export { isConfigurationCommitted } from './status.ts';
export type { FrameError } from './validation.ts';
