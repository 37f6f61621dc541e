/** Sends one request to the state machine, and throws a Failure if it fails. */
import type { KvResult } from '../../../../kv/src/index.ts';
import { type ClientReply, ISOLATION_LEVEL } from '../../../../replica/src/index.ts';
import type { Gateway, GatewayRequest } from '../../gateway.ts';
import { Failure } from '../codec/reply.ts';
import { failureOf } from './gateway-failure.ts';

export async function ask(gateway: Gateway, request: GatewayRequest): Promise<KvResult> {
  return resultOf(gateway, await gateway.ask(request));
}

export function resultOf(gateway: Gateway, reply: ClientReply): KvResult {
  if (reply.type !== 'Ok') throw failureOf(reply, gateway.status());
  const result = reply.value as KvResult;
  if (result.status === 'refused') throw new Failure(`ERR ${result.reason}`);
  return result;
}

/** Whether all members understand the guards that notice keys which come and go. */
export function isIsolated(gateway: Gateway): boolean {
  return gateway.status().level >= ISOLATION_LEVEL;
}
