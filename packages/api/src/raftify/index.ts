/**
 * The HTTP store of raftify's examples: keys and values in the path, answers as plain text, and
 * operations as POSTs. Where raftify's example answered OK and then dropped the request, the real
 * outcome is returned here. `campaign` and `demote` transfer leadership; no client can force a new
 * term.
 */
import { get, type KvResult, put } from '../../../kv/src/index.ts';
import type { GatewayRequest } from '../gateway.ts';
import { type HttpAnswer, HttpDialect, type HttpRequest, json } from '../http.ts';
import { jsonOf } from '../json-out.ts';
import type { Dialect } from '../listener.ts';
import { DEFAULT_NAMESPACE } from '../namespace.ts';
import type { ProtocolContext } from '../protocol.ts';
import { type Reason, reasonOf } from '../reason.ts';
import { type Handler, type Operands, type Routes, router } from '../routes.ts';

export function raftify(context: ProtocolContext): Dialect {
  return new HttpDialect(context, {
    answer: (request) => answer(request, context),
    error: (status, code, message) => text(status, `${code}: ${message}`),
  });
}

function text(status: number, body: string): HttpAnswer {
  return { status, body };
}

const OK = text(200, 'OK');

const ROUTES: Routes<ProtocolContext> = {
  read: {
    'GET /store/:key': read,
    'GET /leader': async (_, { gateway }) => {
      const { leader } = gateway.status();
      return leader === 0 ? text(503, 'NO_LEADER: no leader is known.') : text(200, `${leader}`);
    },
    'GET /size': async (_, { gateway }) =>
      text(200, `${gateway.status().configuration.members.length}`),
    'GET /peers': peers,
  },
  write: { 'PUT /store/:key/:value': store },
  admin: {
    'POST /leave': adminRoute((_, { id }) => ({ ...SINGLE, changes: [{ type: 'remove', id }] })),
    'POST /snapshot': adminRoute(() => ({ type: 'Snapshot' })),
    'POST /leave_joint': adminRoute(() => ({
      type: 'ChangeMembership',
      mode: 'explicit',
      changes: [],
    })),
    'POST /transfer_leader/:id': adminRoute(([target]) => transferTo(target)),
    'POST /campaign': adminRoute((_, { id, role }) =>
      role === 'leader' ? null : transferTo(`${id}`),
    ),
    'POST /demote/:term/:leader': adminRoute(([, leader], { id, role }) => {
      if (role !== 'leader') return null;
      return transferTo(leader === `${id}` ? '0' : leader);
    }),
  },
};

const REFUSED = { 401: 'UNAUTHORIZED', 404: 'NOT_FOUND', 405: 'METHOD_NOT_ALLOWED' } as const;
const answer = router(ROUTES, (status, message) => text(status, `${REFUSED[status]}: ${message}`));

const SINGLE = { type: 'ChangeMembership', mode: 'single' } as const;

function transferTo(operand: string): GatewayRequest | 'bad' {
  const target = /^\d{1,15}$/.test(operand) ? Number(operand) : -1;
  return target < 0 ? 'bad' : { type: 'TransferLeadership', target };
}

type Status = ReturnType<ProtocolContext['gateway']['status']>;

/** Builds the handler of an admin route. `request` returns null if there is nothing to do. */
function adminRoute(
  request: (operands: Operands, status: Status) => GatewayRequest | 'bad' | null,
): Handler<ProtocolContext> {
  return async (operands, { gateway }) => {
    const built = request(operands, gateway.status());
    if (built === null) return OK;
    if (built === 'bad') return text(400, 'BAD_REQUEST: give the id of a member, a number.');
    const reply = await gateway.ask(built);
    return reply.type === 'Ok' ? OK : failed(reasonOf(reply, gateway.status()));
  };
}

async function store([key, value]: Operands, { gateway }: ProtocolContext): Promise<HttpAnswer> {
  const command = put(DEFAULT_NAMESPACE, key, value);
  const reply = await gateway.ask({ type: 'Command', command });
  if (reply.type !== 'Ok') return failed(reasonOf(reply, gateway.status()));
  const result = reply.value as KvResult;
  return result.status === 'refused' ? text(400, `${result.code}: ${result.reason}.`) : OK;
}

async function read(
  [key]: Operands,
  { gateway }: ProtocolContext,
  { query }: HttpRequest,
): Promise<HttpAnswer> {
  const mode = query.has('stale') ? 'stale' : 'linearizable';
  const reply = await gateway.ask({ type: 'Query', mode, query: get(DEFAULT_NAMESPACE, key) });
  if (reply.type !== 'Ok') return failed(reasonOf(reply, gateway.status()));
  const result = reply.value as KvResult;
  if (result.status === 'refused') return text(400, `${result.code}: ${result.reason}.`);
  if (result.status !== 'found') return text(400, `MISSING: there is no ${key}.`);
  const value = jsonOf(result.item.value);
  return text(200, typeof value === 'string' ? value : JSON.stringify(value));
}

async function peers(_: Operands, context: ProtocolContext): Promise<HttpAnswer> {
  const addresses = await context.addresses();
  const { members } = context.gateway.status().configuration;
  const entries = members.map(({ id, peerAddress, role }) => {
    const addr = addresses.get(id) ?? peerAddress;
    return [id, { addr, role: role === 'voter' ? 'Voter' : 'Learner' }] as const;
  });
  return json(200, Object.fromEntries(entries));
}

function failed({ code, sentence: message, isDefinite }: Reason): HttpAnswer {
  if (code === 'COMMANDS_PAUSED') return text(423, `${code}: ${message}`);
  return text(isDefinite ? (PERMANENT.has(code) ? 400 : 503) : 504, `${code}: ${message}`);
}

/** Refusals that a retry cannot fix. */
const PERMANENT: ReadonlySet<string> = new Set([
  'UNKNOWN_MEMBER',
  'NOT_VOTER',
  'INVALID_CHANGE',
  'NOT_JOINT',
  'BAD_REQUEST',
]);
