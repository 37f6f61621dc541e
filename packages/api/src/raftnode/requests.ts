/**
 * Requests of raftnode: JSON objects with a `type`. Answers to puts contain both fields that
 * raftnode has used (`success` in its README, `data` in its later code). If the outcome is unknown,
 * the answer contains null and the reason, where raftnode answered `false` for writes that took
 * effect later.
 */
import { get, type KvResult, type KvValue, put, remove } from '../../../kv/src/index.ts';
import type { ReadMode } from '../../../replica/src/index.ts';
import type { GatewayRequest } from '../gateway.ts';
import { jsonOf } from '../json-out.ts';
import type { ParsedJson } from '../json-value.ts';
import { DEFAULT_NAMESPACE, isReserved } from '../namespace.ts';
import { ownEntry } from '../own-entry.ts';
import { type Access, mayDo, type ProtocolContext } from '../protocol.ts';
import { type Reason, reasonOf, refusalReason } from '../reason.ts';
import { SKETCHES, type SketchHandler } from './sketches.ts';

type Fields = { readonly [name: string]: KvValue };
export type Answer = Readonly<Record<string, unknown>>;

export function errorAnswer(type: string, code: string, message: string): Answer {
  return { type, code, error: message };
}

/**
 * The error for a request that cannot be parsed exactly, in the format of its type if that is
 * known.
 */
export function unreadable({ code, message, readable }: Exclude<ParsedJson, { ok: true }>): Answer {
  const type = (readable as Fields | undefined)?.type;
  if (type === 'put') return { ...errorAnswer(type, code, message), success: false, data: false };
  const isKnown =
    type === 'get' || type === 'delete' || ownEntry(SKETCHES, `${type}`) !== undefined;
  return isKnown
    ? { ...errorAnswer(`${type}`, code, message), data: null }
    : errorAnswer('error', code, message);
}

/** Executes a request. Never rejects, whatever the client sent. */
export async function answer(request: Fields, context: ProtocolContext): Promise<Answer> {
  const { type } = request;
  switch (type) {
    case 'put':
      return await answerPut(request, context);
    case 'get':
      return await answerGet(request, context);
    case 'delete':
      return await answerDelete(request, context);
    case 'peers':
      return unauthorized(request, context, 'read') ?? (await answerPeers(context));
    case 'ping':
      return { type, is_alive: true, addr: context.ownAddress() };
    default: {
      const handler = typeof type === 'string' ? ownEntry(SKETCHES, type) : undefined;
      if (handler !== undefined) return await answerSketch(handler, request, context);
      const known = `put, get, delete, peers, ping, ${Object.keys(SKETCHES).join(', ')}`;
      const message =
        type === undefined
          ? `A request needs a "type": ${known}.`
          : `Unknown type ${JSON.stringify(type).slice(0, 100)}. Use one of: ${known}.`;
      return errorAnswer('error', 'UNKNOWN_TYPE', message);
    }
  }
}

async function answerPut(request: Fields, context: ProtocolContext): Promise<Answer> {
  const error = unauthorized(request, context, 'write') ?? validateFields(request, true);
  if (error !== null) return { ...error, success: false, data: false };

  const { value } = request;
  const command = put(namespaceOf(request), request.key as string, value as KvValue);
  const result = await ask({ type: 'Command', command }, context);
  if ('status' in result) return { type: 'put', success: true, data: true };
  const success = result.isDefinite ? false : null;
  return { type: 'put', success, data: success, code: result.code, error: result.sentence };
}

async function answerGet(request: Fields, context: ProtocolContext): Promise<Answer> {
  const error = unauthorized(request, context, 'read') ?? validateFields(request, false);
  if (error !== null) return { ...error, data: null };

  const mode: ReadMode = request.stale === true ? 'stale' : 'linearizable';
  const query = get(namespaceOf(request), request.key as string);
  const result = await ask({ type: 'Query', mode, query }, context);
  if (!('status' in result)) {
    return { ...errorAnswer('get', result.code, result.sentence), data: null };
  }

  const { token: _, ...echo } = request;
  const value = result.status === 'found' ? jsonOf(result.item.value) : null;
  return { type: 'get', data: { ...echo, value } };
}

async function answerDelete(request: Fields, context: ProtocolContext): Promise<Answer> {
  const error = unauthorized(request, context, 'write') ?? validateFields(request, false);
  if (error !== null) return { ...error, data: null };

  const command = remove(namespaceOf(request), request.key as string);
  const result = await ask({ type: 'Command', command }, context);
  if ('status' in result) return { type: 'delete', data: result.status === 'deleted' };
  return { type: 'delete', data: null, code: result.code, error: result.sentence };
}

async function answerSketch(
  { needs, request: read, data }: SketchHandler,
  request: Fields,
  context: ProtocolContext,
): Promise<Answer> {
  const type = request.type as string;
  const error =
    unauthorized(request, context, needs) ?? validateNamespace(request, needs === 'write');
  if (error !== null) return { ...error, data: null };

  const built = read(namespaceOf(request), request);
  if (typeof built === 'string') return { ...errorAnswer(type, 'BAD_REQUEST', built), data: null };
  const result = await ask(built, context);
  if ('status' in result) return { type, data: data(result) };
  return { ...errorAnswer(type, result.code, result.sentence), data: null };
}

/**
 * All members but the leader, as the leader would list them. Members that do not serve this
 * protocol are left out.
 */
async function answerPeers(context: ProtocolContext): Promise<Answer> {
  const { leader, configuration } = context.gateway.status();
  const addresses = await context.addresses();
  const others = configuration.members.filter(({ id }) => id !== leader);
  return { type: 'peers', peers: others.flatMap(({ id }) => addresses.get(id) ?? []) };
}

async function ask(
  request: GatewayRequest,
  context: ProtocolContext,
): Promise<Exclude<KvResult, { status: 'refused' }> | Reason> {
  const reply = await context.gateway.ask(request);
  if (reply.type !== 'Ok') return reasonOf(reply, context.gateway.status());
  const result = reply.value as KvResult;
  return result.status === 'refused' ? refusalReason(result) : result;
}

function unauthorized(request: Fields, context: ProtocolContext, needed: Access): Answer | null {
  const token = typeof request.token === 'string' ? request.token : '';
  if (mayDo(context.access(token), needed)) return null;
  const message = `This request needs the role ${needed}: send a "token" of that role.`;
  return errorAnswer(request.type as string, 'UNAUTHORIZED', message);
}

function validateFields(request: Fields, needsValue: boolean): Answer | null {
  const { type, key, value } = request;
  const bad = (message: string) => errorAnswer(type as string, 'BAD_REQUEST', message);
  if (typeof key !== 'string') return bad('"key" must be a string.');
  if (needsValue && value === undefined) return bad('A put needs a "value".');
  return validateNamespace(request, needsValue || type === 'delete');
}

function validateNamespace(request: Fields, isWrite: boolean): Answer | null {
  const { type, namespace } = request;
  const bad = (message: string) => errorAnswer(type as string, 'BAD_REQUEST', message);
  if (namespace !== undefined && namespace !== null && typeof namespace !== 'string') {
    return bad('"namespace" must be a string.');
  }
  return isWrite && isReserved(namespaceOf(request))
    ? bad('Namespaces that begin with $ cannot be written: choose another.')
    : null;
}

function namespaceOf({ namespace }: Fields): string {
  return typeof namespace === 'string' ? namespace : DEFAULT_NAMESPACE;
}
