/**
 * The HTTP API of a user's state machine (docs/serving.md). The body of a request is the input as
 * JSON. The answer is `{ result }` or `{ error: { code, message, outcome } }`.
 */
import type { ReadMode, StateMachine } from 'seedraft/replica';
import {
  callsOf,
  DefinedMachine,
  fromJson,
  RejectedError,
  TableMachine,
  toJson,
  UnsendableResult,
  UnstorableError,
} from '#machine';
import type { Gateway, GatewayRequest } from './gateway.ts';
import { type HttpAnswer, type HttpContext, HttpDialect, type HttpRequest, json } from './http.ts';
import { parseJsonBytes } from './json-value.ts';
import type { Dialect } from './listener.ts';
import { reasonOf } from './reason.ts';
import { type Handler, type Routes, router } from './routes.ts';

const READ_MODES: readonly ReadMode[] = ['linearizable', 'lease', 'stale'];
const ROUTE_ERRORS = { 401: 'UNAUTHORIZED', 404: 'NOT_FOUND', 405: 'METHOD_NOT_ALLOWED' } as const;
/** Refusals that a retry cannot fix. All others are 503. */
const REFUSAL_STATUSES: Readonly<Record<string, number>> = {
  BAD_REQUEST: 400,
  ENTRY_TOO_LARGE: 413,
  MACHINE_ERROR: 500,
  STATE_LIMIT: 507,
};

/** Ends a request with an error. */
class Failure extends Error {
  readonly status: number;
  readonly code: string;

  constructor(status: number, code: string, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export function machineHttp(
  machine: StateMachine,
  { gateway, ...context }: HttpContext & { readonly gateway: Gateway },
): Dialect {
  const routes =
    machine instanceof DefinedMachine || machine instanceof TableMachine
      ? definitionRoutes(machine, gateway)
      : classRoutes(gateway);
  const known = [...Object.keys(routes.write), ...Object.keys(routes.read)].join(', ');
  const route = router(routes, (status, message) =>
    error(status, ROUTE_ERRORS[status], status === 404 ? `${message} Use ${known}` : message),
  );
  return new HttpDialect(context, {
    answer: (request) =>
      route(request, null).catch((thrown) =>
        answerToThrown(thrown, machine instanceof TableMachine),
      ),
    error,
  });
}

function definitionRoutes(
  { spec, machineInfo }: DefinedMachine | TableMachine,
  gateway: Gateway,
): Routes<null> {
  const calls = callsOf(spec, {
    command: (command) => ask(gateway, { type: 'Command', command }),
    query: (query, { mode = 'linearizable' } = {}) => ask(gateway, { type: 'Query', mode, query }),
  });
  const call =
    (group: 'commands' | 'queries'): Handler<null> =>
    async ([name], _, request) => {
      if (!spec[group].has(name)) {
        const known = machineInfo[group].join(', ') || 'none';
        throw new Failure(404, 'UNKNOWN_OPERATION', `The ${group} of the machine are: ${known}.`);
      }
      return success(await calls[group][name]!(inputOf(request), { mode: modeOf(request) }));
    };

  return {
    read: {
      'GET /queries/:name': call('queries'),
      'POST /queries/:name': call('queries'),
      'GET /': async () => json(200, machineInfo),
    },
    write: { 'POST /commands/:name': call('commands') },
    admin: {},
  };
}

/** The operations of a class have no names, so the body is the whole command or query. */
function classRoutes(gateway: Gateway): Routes<null> {
  const command: Handler<null> = async (_, __, request) =>
    success(await ask(gateway, { type: 'Command', command: inputOf(request) ?? null }));
  const query: Handler<null> = async (_, __, request) => {
    const mode = modeOf(request);
    return success(await ask(gateway, { type: 'Query', mode, query: inputOf(request) ?? null }));
  };
  return { read: { 'POST /query': query }, write: { 'POST /command': command }, admin: {} };
}

/** An empty body is no input. */
function inputOf({ body }: HttpRequest): unknown {
  if (body.length === 0) return undefined;
  const parsed = parseJsonBytes(body);
  if (!parsed.ok) throw new Failure(400, parsed.code, parsed.message);
  try {
    return fromJson(parsed.value, 'input');
  } catch (thrown) {
    throw new Failure(400, 'INVALID_INPUT', (thrown as Error).message);
  }
}

function modeOf({ query }: HttpRequest): ReadMode {
  const written = query.get('mode') ?? 'linearizable';
  const mode = READ_MODES.find((one) => one === written);
  if (mode !== undefined) return mode;
  throw new Failure(400, 'BAD_REQUEST', `mode must be one of ${READ_MODES.join(', ')}.`);
}

async function ask(gateway: Gateway, request: GatewayRequest): Promise<unknown> {
  const reply = await gateway.ask(request);
  if (reply.type === 'Ok') return reply.value;
  const { code, sentence, isDefinite } = reasonOf(reply, gateway.status({ digest: false }));
  throw new Failure(isDefinite ? (REFUSAL_STATUSES[code] ?? 503) : 504, code, sentence);
}

function success(result: unknown): HttpAnswer {
  return json(200, result === undefined ? {} : { result: toJson(result) });
}

/** Without tables, these codes are the user's. */
const TABLE_STATUSES: ReadonlyMap<string, number> = new Map([
  ['LIMIT_EXCEEDED', 422],
  ['MACHINE_ERROR', 500],
  ['TRY_AGAIN', 503],
  ['STATE_LIMIT', 507],
]);

function answerToThrown(thrown: unknown, hasTables: boolean): HttpAnswer {
  if (thrown instanceof Failure) return error(thrown.status, thrown.code, thrown.message);
  if (thrown instanceof UnstorableError) return error(400, 'INVALID_INPUT', thrown.message);
  if (thrown instanceof UnsendableResult) {
    const { code, message, outcome } = thrown;
    return json(500, { error: { code, message, outcome } });
  }
  if (!(thrown instanceof RejectedError)) throw thrown;

  const { code, message, details } = thrown as RejectedError;
  const status = hasTables ? TABLE_STATUSES.get(code) : undefined;
  return error(code === 'INVALID_INPUT' ? 400 : (status ?? 409), code, message, details);
}

function error(status: number, code: string, message: string, details?: unknown): HttpAnswer {
  const outcome = code === 'INTERNAL' || status === 504 ? 'unknown' : 'not applied';
  const shown = details === undefined ? undefined : toJson(details);
  return json(status, { error: { code, message, outcome, details: shown } });
}
