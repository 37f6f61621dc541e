/** Sends one request to the state machine, and throws a Failure if it fails. */
import type { KvResult } from '../../../../kv/src/index.ts';
import { type ClientReply, ISOLATION_LEVEL } from '../../../../replica/src/index.ts';
import type { Gateway, GatewayRequest } from '../../gateway.ts';
import { Failure } from '../codec/reply.ts';
import { failureOf } from './gateway-failure.ts';

const HELD_BACK =
  'this needs feature level 6, and the leader runs seedraft 0.10.0 below that level. Upgrade the leader, or run: npx seedraft level raise';

export async function ask(gateway: Gateway, request: GatewayRequest): Promise<KvResult> {
  return resultOf(gateway, await gateway.ask(request));
}

export function resultOf(gateway: Gateway, reply: ClientReply): KvResult {
  if (reply.type !== 'Ok') throw failureOf(reply, gateway.status());
  const result = withCause(gateway, reply.value as KvResult);
  if (result.status === 'refused') throw new Failure(`ERR ${result.reason}`);
  return result;
}

/**
 * A cluster that 0.10.0 holds at a lower level refuses the guards of `WATCH` and of scripts as
 * malformed, and applies nothing. This names the real cause.
 */
export function withCause(gateway: Gateway, result: KvResult): KvResult {
  if (result.status !== 'refused' || result.code !== 'BAD_COMMAND') return result;
  return gateway.status().level < ISOLATION_LEVEL ? { ...result, reason: HELD_BACK } : result;
}
