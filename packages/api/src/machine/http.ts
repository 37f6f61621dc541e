/**
 * The HTTP API of a user's state machine (docs/applications/http.md). The body of a request is its
 * input as JSON.
 */
import {
  type Answer,
  type Caller,
  callOperation,
  DefinedMachine,
  keyedCall,
  onBehalfOf,
  publicNames,
  type Request,
  type Requester,
  type Spec,
  TableMachine,
} from '../../../machine/src/index.ts';
import type { Refusal, StateMachine } from '../../../replica/src/index.ts';
import { defaultGatewayLimits, type Gateway } from '../gateway.ts';
import {
  type HttpAnswer,
  HttpDialect,
  type HttpRequest,
  type HttpService,
  type Identified,
  json,
} from '../http.ts';
import type { Dialect } from '../listener.ts';
import { mayDo, roleNeeded } from '../protocol.ts';
import { type Handler, type Routes, router } from '../routes.ts';
import {
  ask,
  asRequestError,
  type DescribedError,
  describeError,
  describeErrorForUser,
  error,
  mustWaitLong,
  refused,
  resultBody,
} from './answers.ts';
import { withHeartbeats } from './heartbeats.ts';
import { Introductions } from './introductions.ts';
import { type Context, type HttpKind, replayedKind, tablesKind } from './kinds.ts';
import { errorStream, isFromEventSource } from './live-streams.ts';
import { assertOperation, identifyRequester, specFor } from './permissions.ts';
import { RepeatedCommands } from './repeated-commands.ts';
import { inputOf, modeOf, refuseIdempotencyKey } from './requests.ts';

const ROUTE_ERRORS = { 401: 'UNAUTHORIZED', 404: 'NOT_FOUND', 405: 'METHOD_NOT_ALLOWED' } as const;
const INDEX_HEADER = 'seedraft-index';
const MARK_HEADER = 'seedraft-mark';
/**
 * With `wait=0` in its Accept header, a client asks to get TRY_AGAIN at once, where the member
 * would otherwise wait long and retry. The browser client sends it, since its later commands may be
 * queued behind this one.
 */
const NO_WAIT = /;\s*wait=0\b/;

/** Null for an operator's token, or none. */
type MachineRoutes = Routes<Caller | null>;

export function machineHttp(machine: StateMachine, context: Context): Dialect {
  return new HttpDialect(context, machineService(machine, context));
}

export function machineService(machine: StateMachine, context: Context): HttpService {
  const kind = machine instanceof TableMachine ? tablesKind(machine, context) : replayedKind();
  const isDefinition = machine instanceof TableMachine || machine instanceof DefinedMachine;
  const routes = isDefinition
    ? definitionRoutes(machine, context, kind)
    : classRoutes(context.gateway);
  const known = [...Object.keys(routes.write), ...Object.keys(routes.read)].join(', ');
  const route = router(routes, (status, message) =>
    error(status, ROUTE_ERRORS[status], status === 404 ? `${message} Use ${known}` : message),
  );

  const introductions = new Introductions(context.gateway);

  function answer(request: HttpRequest, caller: Caller | Refusal | null): Promise<HttpAnswer> {
    const run = (): Promise<HttpAnswer> => serve(request, caller);
    return caller !== null && 'code' in caller ? run() : introductions.answer(request, caller, run);
  }

  async function serve(request: HttpRequest, caller: Caller | Refusal | null): Promise<HttpAnswer> {
    try {
      if (caller !== null && 'code' in caller) throw refused(caller.code, caller.reason);
      return await route(request, caller);
    } catch (thrown) {
      const requester = identifyRequester(caller, request);
      const { status, body } = errorFor(
        requester,
        'the HTTP API',
        asRequestError(thrown),
        kind,
        context,
      );
      return status === 503 && isFromEventSource(request) ? errorStream(body) : json(status, body);
    }
  }

  async function identify(token: string): Promise<Identified> {
    const caller = kind.findCaller ? await kind.findCaller(token) : null;
    // This port has nothing but the machine's operations.
    const access = caller === null || 'code' in caller ? 'none' : 'write';
    return { access, answer: (request) => answer(request, caller) };
  }

  return {
    answer: (request) => answer(request, null),
    identify,
    // The routes let visitors call only the public operations.
    visitors: kind.admitsVisitors
      ? { access: 'write', answer: (request) => answer(request, null) }
      : undefined,
    error,
    drainUpgraded: async () => kind.streams.endAll(),
  };
}

/** Describes an error. Only the application's server and operators get the text of an exception. */
function errorFor(
  requester: Requester,
  operation: string,
  thrown: unknown,
  { statuses }: HttpKind,
  { hideError }: Context,
): DescribedError {
  if (requester === 'server' || hideError === undefined) return describeError(thrown, statuses);
  return describeErrorForUser(thrown, statuses, (failed) => hideError({ ...failed, operation }));
}

function definitionRoutes(
  { spec, machineInfo }: DefinedMachine | TableMachine,
  context: Context,
  kind: HttpKind,
): MachineRoutes {
  const { gateway, access } = context;
  const repeats = new RepeatedCommands();
  const call =
    (group: 'commands' | 'queries'): Handler<Caller | null> =>
    async ([name], caller, request) => {
      const requester = identifyRequester(caller, request);
      assertOperation(spec, group, name, requester);
      const visitor = requester === 'visitor' ? kind.visitor : undefined;
      const user = caller === null ? visitor : { caller: caller.bytes };
      const [input, mode] = [inputOf(request), modeOf(request)];
      const key = group === 'commands' ? kind.idempotencyKey(request) : undefined;
      const owner = { caller, isVisitor: requester === 'visitor', token: request.token };
      let index: number | undefined;
      const send = async (plain: Request): Promise<unknown> => {
        const operation =
          key === undefined ? onBehalfOf(user, plain) : keyedCall(spec, plain, key, owner);
        const reply = await ask(
          gateway,
          group === 'commands'
            ? { type: 'Command', command: operation }
            : { type: 'Query', mode, query: operation },
        );
        index = reply.index;
        // Remove the retry delay, so that TRY_AGAIN goes to the client instead of being retried
        // here.
        const isPassedOn = mustWaitLong(reply.value) && NO_WAIT.test(request.headers.accept ?? '');
        return isPassedOn ? (reply.value as Answer).slice(0, 2) : reply.value;
      };

      const operation = { name, schema: kind.schemaToCheck(spec[group].get(name)!) };
      const run = async (): Promise<HttpAnswer> => {
        const { status, body } = await callOperation(operation, input, send, {
          timeout: defaultGatewayLimits.within,
        }).then(
          (result) => ({ status: 200, body: resultBody(result) }),
          (thrown: unknown) => errorFor(requester, name, thrown, kind, context),
        );
        const getsMark = index !== undefined && kind.streams.markAfter(index, request);
        const headers = {
          [INDEX_HEADER]: String(index),
          ...(getsMark && { [MARK_HEADER]: 'follows' }),
          'access-control-expose-headers': getsMark
            ? `${INDEX_HEADER}, ${MARK_HEADER}`
            : INDEX_HEADER,
        };
        // A shared cache must not give one caller's result to another.
        return json(status, body, {
          ...(index !== undefined && headers),
          'cache-control': 'no-store',
        });
      };
      return withHeartbeats(request, repeats.answer(request, key, run));
    };

  const live =
    (one: boolean): Handler<Caller | null> =>
    async ([name], caller, request) =>
      kind.streams.open(one ? name : null, caller, request);

  /**
   * A description lists the operations that its requester may call. Under `dev` a visitor sees what
   * a caller sees, so that a generator of clients needs no token.
   */
  function describe(description: (visible: Spec) => object): Handler<Caller | null> {
    const answers: Partial<Record<Requester, HttpAnswer>> = {};
    return async (_, caller, request) => {
      if (caller === null && !mayDo(access(request.token), 'read'))
        throw refused('UNAUTHORIZED', roleNeeded('read'));
      const requester = identifyRequester(caller, request);
      const reader = requester === 'visitor' && context.isDev ? 'caller' : requester;
      answers[reader] ??= json(200, description(specFor(spec, reader)));
      return answers[reader];
    };
  }

  return {
    read: {
      'GET /queries/:name': call('queries'),
      'POST /queries/:name': call('queries'),
      'GET /live/:name': live(true),
      'POST /live/:name': live(true),
      'POST /live': live(false),
      'GET /openapi.json': describe(kind.openApi),
      'GET /': describe(({ commands, queries }) => ({
        ...machineInfo,
        commands: publicNames(commands),
        queries: publicNames(queries),
      })),
    },
    write: { 'POST /commands/:name': call('commands') },
    admin: {},
  };
}

/** The operations of a class have no names, so the body is the whole command or query. */
function classRoutes(gateway: Gateway): MachineRoutes {
  const success = ({ value }: { readonly value: unknown }): HttpAnswer =>
    json(200, resultBody(value));
  const command: Handler<unknown> = async (_, __, request) => {
    refuseIdempotencyKey(request);
    return success(await ask(gateway, { type: 'Command', command: inputOf(request) ?? null }));
  };
  const query: Handler<unknown> = async (_, __, request) => {
    const mode = modeOf(request);
    return success(await ask(gateway, { type: 'Query', mode, query: inputOf(request) ?? null }));
  };
  return { read: { 'POST /query': query }, write: { 'POST /command': command }, admin: {} };
}
