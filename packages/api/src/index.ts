/// <reference types="node" preserve="true" />
/**
 * Client protocols of other systems, such as Redis, on top of a running member.
 *
 * @module seedraft/api
 */
export type {
  Gateway,
  /** @deprecated Use `Gateway`. */
  Gateway as Door,
  GatewayHost,
  /** @deprecated Use `GatewayHost`. */
  GatewayHost as DoorHost,
  GatewayLimits,
  /** @deprecated Use `GatewayLimits`. */
  GatewayLimits as DoorLimits,
  GatewayOptions,
  /** @deprecated Use `GatewayOptions`. */
  GatewayOptions as DoorOptions,
  GatewayRequest,
  /** @deprecated Use `GatewayRequest`. */
  GatewayRequest as DoorRequest,
} from './gateway.ts';
export { type ApiLimits, defaultApiLimits } from './limits.ts';
export type { ApiAddress, Dialect, OpenGate } from './listener.ts';
export {
  MemberGateway,
  /** @deprecated Use `MemberGateway`. */
  MemberGateway as MemberDoor,
} from './member-gateway.ts';
export { type ApiOptions, type OpenedApi, openApi } from './open-api.ts';
export type { Access, ApiContext, Membership, Protocol, TestingControls } from './protocol.ts';
export { PROTOCOLS, type ProtocolName } from './protocols.ts';
export type { Reason } from './reason.ts';
export type { NativeAccept } from './sniff.ts';

// Other packages of seedraft use the exports below. They are not part of its interface.

/** @internal */
export { parseJson } from './json-value.ts';
/** @internal */
export { RateGate } from './limits.ts';
/** @internal */
export { livePortOf } from './machine/live-port.ts';
/** @internal */
export { isTransient } from './member-gateway.ts';
/** @internal */
export { openMachineApi, openNativePort } from './open-api.ts';
