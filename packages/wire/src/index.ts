export { decodeMessage, encodeMessage, MessageDecoder } from './core-messages.ts';
export type { PeerRefusalCode } from './handshake.ts';

export type { HandlerStatus, MemberProgress, MemberStatus, Problem } from './status.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export {
  /** @deprecated Import it from `seedraft/codec`. */
  timerDelay,
} from 'seedraft/codec';
/** @internal */
export {
  /** @deprecated Use `AddressUpdate`. */
  type AddressUpdate as Whereabouts,
  type AddressUpdate,
  encodeAddressUpdate,
  /** @deprecated Use `encodeAddressUpdate`. */
  encodeAddressUpdate as encodeWhereabouts,
  readAddressUpdateFrame,
  /** @deprecated Use `readAddressUpdateFrame`. */
  readAddressUpdateFrame as readWhereaboutsFrame,
} from './address-update.ts';
/** @internal */
export {
  type BackupEnd,
  backupHeaderTuple,
  readBackupEnd,
  readBackupHeader,
} from './backup.ts';
/** @internal */
export {
  type Cancel,
  type ClientFrame,
  type ClusterNews,
  type Credit,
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
/** @internal */
export { aliveUntil, bytePort, Flow, LEAST_BANDWIDTH, laneOf, PartDecoder } from './client-flow.ts';
/** @internal */
export * as field from './field.ts';
/** @internal */
export {
  decodeFrame,
  encodeFrame,
  FRAME_KIND,
  type Frame,
  FrameDecoder,
  HEADER_BYTES,
  MAGIC,
  MAX_PAYLOAD_BYTES,
  sealFrame,
  WIRE_VERSION,
} from './frame.ts';
/** @internal */
export {
  AUTHENTICATIONS,
  type Authentication,
  encodeHandshake,
  encodeProof,
  encodeRefusal,
  type Handshake,
  NEWEST_PEER_VERSION,
  NONCE_BYTES,
  OLDEST_PEER_VERSION,
  PEER_REFUSALS,
  type PeerRefusal,
  proofInput,
  readHandshakeFrame,
  readProofFrame,
  readRefusalFrame,
} from './handshake.ts';
/** @internal */
export {
  decodePeer,
  encodePeer,
  forPeerVersion,
  PEER_TYPES,
  type PeerDecoded,
  readPeerFrame,
} from './peer.ts';
/** @internal */
export { PeerEncoder } from './peer-encoder.ts';
/** @internal */
export * as shape from './shapes.ts';
/** @internal */
export { isConfigurationCommitted } from './status.ts';
/** @internal */
export type {
  FrameError,
  /** @deprecated Use `FrameError`. */
  FrameError as Flaw,
  FrameErrorCode,
  /** @deprecated Use `FrameErrorCode`. */
  FrameErrorCode as FlawCode,
} from './validation.ts';
