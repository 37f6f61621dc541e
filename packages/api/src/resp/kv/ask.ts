/** Sends one request to the state machine, and throws a Failure if it fails. */
import type { KvResult } from '#kv';
import type { Gateway, GatewayRequest } from '../../gateway.ts';
import { Failure } from '../codec/reply.ts';
import { failureOf } from './gateway-failure.ts';

export async function ask(gateway: Gateway, request: GatewayRequest): Promise<KvResult> {
  const reply = await gateway.ask(request);
  if (reply.type !== 'Ok') throw failureOf(reply, gateway.status());
  const result = reply.value as KvResult;
  if (result.status === 'refused') throw new Failure(`ERR ${result.reason}`);
  return result;
}
