/// <reference types="node" preserve="true" />
/**
 * Client protocols of other systems, such as Redis, on top of a running member.
 */
export type { Gateway, GatewayHost, GatewayRequest } from './gateway.ts';
export { parseJson } from './json-value.ts';
export { type ApiLimits, defaultApiLimits } from './limits.ts';
export type { OpenGate } from './listener.ts';
export { livePortOf } from './machine/live-port.ts';
export { isTransient, MemberGateway } from './member-gateway.ts';
export {
  type ApiOptions,
  type OpenedApi,
  openApi,
  openMachineApi,
  openNativePort,
} from './open-api.ts';
export type { Access, Membership, TestingControls } from './protocol.ts';
export type { ProtocolName } from './protocols.ts';
export type { Reason } from './reason.ts';
