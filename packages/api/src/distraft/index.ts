/**
 * The HTTP protocol of distraft: keys are paths, values are forms, and `/` shows the member's
 * status. As in distraft, a follower redirects clients to the leader. If it does not know the
 * leader's address for this protocol, it forwards the request itself. A write is answered after it
 * has been applied.
 */
import { isUtf8 } from 'node:buffer';
import { get, type KvResult, put } from '../../../kv/src/index.ts';
import type { GatewayRequest } from '../gateway.ts';
import { areEscapesUtf8, type HttpAnswer, HttpDialect, type HttpRequest, json } from '../http.ts';
import { jsonOf } from '../json-out.ts';
import type { Dialect } from '../listener.ts';
import { DEFAULT_NAMESPACE } from '../namespace.ts';
import { validateChangeByGet } from '../origin.ts';
import { type Access, mayDo, type ProtocolContext, roleNeeded } from '../protocol.ts';
import { reasonOf } from '../reason.ts';
import { distraftStatus } from './status.ts';

export function distraft(context: ProtocolContext): Dialect {
  return new HttpDialect(context, {
    answer: (request) => answer(request, context),
    error: failure,
  });
}

function failure(status: number, code: string, message: string): HttpAnswer {
  return json(status, { ok: false, error: message, code });
}

const NO_LEADER = json(503, { ok: false, error: 'no leader' });

async function answer(request: HttpRequest, context: ProtocolContext): Promise<HttpAnswer> {
  const { method, segments } = request;
  const isRead = method === 'GET' || method === 'HEAD';
  if (!isRead && method !== 'POST') return notAllowed();
  const denial = unauthorized(request, isRead ? 'read' : 'write');
  if (denial !== null) return denial;

  if (isRead && segments.length === 0) {
    return json(200, { ok: true, status: await distraftStatus(context) });
  }

  const isEmpty = segments.every((one) => one === '');
  if (segments.length > 1 && !isEmpty) return json(404, { ok: false, error: 'not found' });
  const key = segments[0] ?? '';
  if (isRead && (key === 'stop' || key === 'start') && context.testing !== null) {
    const adminDenial = unauthorized(request, 'admin');
    if (adminDenial !== null) return adminDenial;
    const refusal = validateChangeByGet(request.headers, context);
    if (refusal !== null) return failure(403, refusal.code, refusal.message);
    // As distraft's clients expect, `stop` isolates the member and leaves its process running.
    await context.testing[key]();
    return json(200, { ok: true });
  }

  return isRead ? await read(key, request, context) : await write(key, request, context);
}

async function read(
  key: string,
  request: HttpRequest,
  context: ProtocolContext,
): Promise<HttpAnswer> {
  if (key === '') return json(503, { ok: false, error: 'empty key' });
  const isStale = request.query.has('stale');
  const redirection = isStale ? null : await redirect(302, request, context);
  if (redirection !== null) return redirection;

  const mode = isStale ? 'stale' : 'linearizable';
  const query = get(DEFAULT_NAMESPACE, key);
  return await ask({ type: 'Query', mode, query }, context, (result) => {
    const value = result.status === 'found' ? jsonOf(result.item.value) : null;
    return json(200, { ok: true, key, value });
  });
}

async function write(
  key: string,
  request: HttpRequest,
  context: ProtocolContext,
): Promise<HttpAnswer> {
  const value = await formValue(request);
  if (value === null) {
    const error = 'the value is not UTF-8 text: encode a binary value as base64 before you send it';
    return json(400, { ok: false, error, code: 'BAD_REQUEST' });
  }
  if (key === '' || value === '') return json(503, { ok: false, error: 'empty key or value' });

  const redirection = await redirect(307, request, context);
  if (redirection !== null) return redirection;
  const command = put(DEFAULT_NAMESPACE, key, value);
  return await ask({ type: 'Command', command }, context, () =>
    json(200, { ok: true, key, value }),
  );
}

/** Redirects the client to the leader. Returns null if this member should answer by itself. */
async function redirect(
  status: 302 | 307,
  { scheme, target }: HttpRequest,
  context: ProtocolContext,
): Promise<HttpAnswer | null> {
  const { id, leader } = context.gateway.status();
  if (leader === 0 || context.testing?.isUp() === false) return NO_LEADER;
  if (leader === id) return null;

  const address = (await context.addresses()).get(leader);
  if (address === undefined) return null;
  const location = `${scheme}://${address}${target}`;
  return { status, type: 'text/plain', headers: { location }, body: `${status}: ${location}\n` };
}

async function ask(
  request: GatewayRequest,
  context: ProtocolContext,
  format: (result: KvResult) => HttpAnswer,
): Promise<HttpAnswer> {
  const reply = await context.gateway.ask(request);
  if (reply.type !== 'Ok') {
    const { code, sentence: message } = reasonOf(reply, context.gateway.status());
    if (code === 'NO_LEADER') return NO_LEADER;
    return json(code === 'COMMANDS_PAUSED' ? 423 : 503, { ok: false, error: message, code });
  }

  const result = reply.value as KvResult;
  if (result.status !== 'refused') return format(result);
  return json(400, { ok: false, error: result.reason, code: result.code });
}

/**
 * Reads the field `value` from a form in the body or in the query. Returns '' if it is missing, and
 * null if it is not UTF-8.
 */
async function formValue({ contentType, body, query }: HttpRequest): Promise<string | null> {
  if (!isUtf8(body)) return null;
  if (contentType.startsWith('multipart/form-data')) return multipartValue(contentType, body);
  const form = body.toString('utf8');
  if (!areEscapesUtf8(form)) return null;
  return new URLSearchParams(form).get('value') ?? query.get('value') ?? '';
}

/** The part `value` of a multipart form, as `curl -F value=V` sends it. */
async function multipartValue(contentType: string, body: Buffer): Promise<string> {
  const form = new Response(body, { headers: { 'content-type': contentType } }).formData();
  const value = (await form.catch(() => null))?.get('value') ?? '';
  return typeof value === 'string' ? value : await value.text();
}

function unauthorized({ access }: HttpRequest, needed: Access): HttpAnswer | null {
  if (mayDo(access, needed)) return null;
  return json(
    401,
    { ok: false, error: roleNeeded(needed), code: 'UNAUTHORIZED' },
    { 'www-authenticate': 'Bearer' },
  );
}

function notAllowed(): HttpAnswer {
  const error = 'method not allowed';
  return json(405, { ok: false, error }, { allow: 'GET, HEAD, POST' });
}
