/**
 * The REST routes of uring: those of its documentation (/data, /node) and of its later code (/kv,
 * /uring), which differ only in form.
 */
import type { KvValue } from '../../../kv/src/index.ts';
import { type HttpAnswer, type HttpRequest, json } from '../http.ts';
import { parseJsonBytes } from '../json-value.ts';
import type { ProtocolContext } from '../protocol.ts';
import { type Handler, type Operands, type Routes, router } from '../routes.ts';
import type { UringCommands } from './commands.ts';
import { badRequest, failed, type Outcome } from './outcome.ts';
import { numberOf, uringStatus } from './status.ts';

type Fields = { readonly [name: string]: KvValue };

interface Uring {
  readonly commands: UringCommands;
  readonly context: ProtocolContext;
}

export function answerRest(request: HttpRequest, uring: Uring): Promise<HttpAnswer> {
  // Trailing slashes are ignored.
  const last = request.segments.findLastIndex((part) => part !== '');
  return answer({ ...request, segments: request.segments.slice(0, last + 1) }, uring);
}

const ROUTES: Routes<Uring> = {
  read: {
    'GET /status': async (_, { context }) => json(200, uringStatus(context.gateway.status())),
    'GET /version': async (_, { context }) => json(200, context.gateway.status().version),
    'GET /kv/:key': async ([key], { commands }, { query }) =>
      toAnswerOrNotFound(await commands.get(key, query.has('stale'))),
    'GET /data/:key': async ([key], { commands }, { query }) =>
      toKeyValue(key, await commands.get(key, query.has('stale'))),
    'GET /mring': async (_, uring) => toSizeAnswer(uring, await uring.commands.ringSize()),
    'GET /mring/node': async (_, { commands }) => toAnswer(await commands.ringNodes()),
    'GET /node/:number': async ([id], { commands }) =>
      commands.isMember(Number(id)) ? json(200, { id: Number(id) }) : json(404, 'not found'),
    'GET /uring/:number': async ([id], { commands }) => json(200, commands.isMember(Number(id))),
  },
  write: {
    'POST /kv/:key': withFields(['value'], async ({ value }, [key], { commands }) =>
      toAnswer(await commands.put(key, value!)),
    ),
    'DELETE /kv/:key': async ([key], { commands }) =>
      toAnswerOrNotFound(await commands.delete(key)),
    'POST /kv/:key/cas': withFields(['store'], async ({ check, store }, [key], { commands }) =>
      toAnswer(await commands.cas(key, check, store!)),
    ),
    'POST /data/:key': withFields(['value'], async ({ value }, [key], { commands }) =>
      toKeyValue(key, await commands.put(key, value!), value),
    ),
    'DELETE /data/:key': async ([key], { commands }) => toKeyValue(key, await commands.delete(key)),
    'POST /data/:key/cas': withFields(['store'], async ({ check, store }, [key], { commands }) =>
      toKeyValue(key, await commands.cas(key, check, store!), store),
    ),
    'POST /mring': withFields(['size'], async ({ size, strategy }, _, uring) =>
      toSizeAnswer(uring, await uring.commands.setRingSize(size, strategy)),
    ),
    'POST /mring/node': withFields(['node'], async ({ node }, _, { commands }) =>
      toAnswer(await commands.addRingNode(node)),
    ),
    'DELETE /mring/node/:id': async ([id], { commands }) =>
      toAnswer(await commands.removeRingNode(id)),
  },
  admin: {
    'POST /node/:number': async ([id], { commands }) =>
      toAnswer(await commands.addMember(Number(id))),
    'DELETE /node/:number': async ([id], { commands }) =>
      toAnswer(await commands.removeMember(Number(id))),
    // Internal to `seedraft compat`: tells a member that has no cluster yet which one to join.
    'POST /node/:number/join': withFields(['endpoints'], joinCluster),
    'POST /uring/:number': async ([id], { commands }) => {
      const { code } = await commands.addMember(Number(id));
      return json(200, code === 200);
    },
  },
};

async function joinCluster(
  { endpoints }: Fields,
  [id]: Operands,
  { context }: Uring,
): Promise<HttpAnswer> {
  const join = context.membership?.join;
  if (join === undefined || Number(id) !== numberOf(context.gateway.status())) {
    return json(404, 'not found');
  }
  if (!Array.isArray(endpoints))
    return toAnswer(badRequest('"endpoints" must be a list of addresses.'));
  const reason = await join.call(context.membership, endpoints.map(String));
  return reason === null ? json(200, true) : toAnswer({ ...failed(reason), code: 500 });
}

const answer = router(ROUTES, (status, message) => {
  if (status === 401) return toAnswer(badRequest(message, 'UNAUTHORIZED', 401));
  return json(status, status === 404 ? 'not found' : 'method not allowed');
});

/**
 * Reads the fields of a JSON body. Its declared type is ignored, since uring's own examples
 * misspell it.
 */
function withFields(
  names: readonly string[],
  then: (fields: Fields, operands: Operands, uring: Uring) => Promise<HttpAnswer>,
): Handler<Uring> {
  return async (operands, uring, { body }) => {
    const parsed = parseJsonBytes(body);
    if (!parsed.ok) return toAnswer(badRequest(parsed.message, parsed.code));
    const { value } = parsed;
    if (typeof value !== 'object' || value === null || Array.isArray(value)) {
      return toAnswer(badRequest('The body must be one JSON object.'));
    }

    const fields = value as Fields;
    const absent = names.find((name) => fields[name] === undefined);
    if (absent !== undefined) return toAnswer(badRequest(`The body needs a "${absent}".`));
    return await then(fields, operands, uring);
  };
}

function toAnswer({ code, data }: Outcome): HttpAnswer {
  return json(code, data);
}

/** The format of uring's later code, which reports a missing key as text. */
function toAnswerOrNotFound(result: Outcome): HttpAnswer {
  return result.code === 404 ? json(404, 'not found') : toAnswer(result);
}

/** The format of uring's documentation, with key and value. A write echoes `stored`. */
function toKeyValue(key: string, { code, data }: Outcome, stored?: KvValue): HttpAnswer {
  if (code === 404) return json(404, 'not found');
  if (code === 201) return json(code, { key, value: stored });
  return code < 300 || code === 409 ? json(code, { key, value: data }) : json(code, data);
}

function toSizeAnswer({ context }: Uring, { code, data }: Outcome): HttpAnswer {
  return json(code, context.answers === 'doc' && code === 200 ? { size: data } : data);
}
