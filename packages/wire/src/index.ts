export {
  /** @deprecated Import it from `seedraft/codec`. */
  timerDelay,
} from 'seedraft/codec';
export type {
  /** @deprecated Use `AddressUpdate`. */
  AddressUpdate as Whereabouts,
} from './address-update.ts';
export * from './address-update.ts';
export {
  /** @deprecated Use `encodeAddressUpdate`. */
  encodeAddressUpdate as encodeWhereabouts,
  /** @deprecated Use `readAddressUpdateFrame`. */
  readAddressUpdateFrame as readWhereaboutsFrame,
} from './address-update.ts';
export * from './backup.ts';
export * from './client.ts';
export * as field from './field.ts';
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
export * from './handshake.ts';
export { decodePeer, encodePeer, PEER_TYPES, type PeerDecoded, readPeerFrame } from './peer.ts';
export { PeerEncoder } from './peer-encoder.ts';
export * as shape from './shapes.ts';
export {
  isConfigurationCommitted,
  type MemberProgress,
  type MemberStatus,
  type Problem,
} from './status.ts';
export type {
  FrameError,
  /** @deprecated Use `FrameError`. */
  FrameError as Flaw,
  FrameErrorCode,
  /** @deprecated Use `FrameErrorCode`. */
  FrameErrorCode as FlawCode,
} from './validation.ts';
