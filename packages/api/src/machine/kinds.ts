/** How the HTTP API differs between a definition with tables and a replayed machine. */

import {
  type Caller,
  hasPublicOperations,
  needsTables,
  type Operation,
  type Spec,
  type TableMachine,
  type User,
  VISITOR,
} from '../../../machine/src/index.ts';
import type { HideError, Refusal } from '../../../replica/src/index.ts';
import type { Gateway } from '../gateway.ts';
import type { HttpContext, HttpRequest } from '../http.ts';
import { Failure, TABLE_STATUSES } from './answers.ts';
import { LiveStreams } from './live-streams.ts';
import { openApiDocument } from './openapi-document.ts';
import { idempotencyKeyOf, refuseIdempotencyKey } from './requests.ts';

export interface Context extends HttpContext {
  readonly gateway: Gateway;
  readonly isDev?: boolean;
  /** Without this, as under `dev`, callers and visitors get the text of exceptions. */
  readonly hideError?: HideError | undefined;
}

export interface HttpKind {
  /** The HTTP statuses of the rejection codes that seedraft reserves. */
  readonly statuses: ReadonlyMap<string, number>;
  /** Whether requests without a token need no role, since some operations are public. */
  readonly admitsVisitors: boolean;
  /** How the member is told that a call is a visitor's. Only tables have such calls. */
  readonly visitor: User | undefined;
  /** Finds the caller that a token belongs to. It is null if the machine has no callers. */
  readonly findCaller: ((token: string) => Promise<Caller | Refusal | null>) | null;
  readonly streams: Pick<LiveStreams, 'open' | 'markAfter' | 'endAll'>;
  /** Returns the schema to check before an input is sent, or null if the machine checks it. */
  schemaToCheck(operation: Operation): Operation['input'] | null;
  idempotencyKey(request: HttpRequest): string | undefined;
  openApi(spec: Spec): object;
}

export function tablesKind(machine: TableMachine, { gateway, access }: Context): HttpKind {
  return {
    statuses: TABLE_STATUSES,
    admitsVisitors: hasPublicOperations(machine.spec),
    visitor: VISITOR,
    findCaller: machine.spec.caller ? (token) => machine.callers.of(token) : null,
    streams: new LiveStreams(machine, gateway, access),
    schemaToCheck: () => null,
    idempotencyKey: (request) => idempotencyKeyOf(request, machine.spec),
    openApi: (spec) => openApiDocument(spec, true),
  };
}

/** This kind also serves classes. */
export function replayedKind(): HttpKind {
  return {
    statuses: new Map(),
    admitsVisitors: false,
    visitor: undefined,
    findCaller: null,
    streams: {
      open() {
        throw new Failure(400, 'BAD_REQUEST', `The ${needsTables('live queries')}.`);
      },
      markAfter: () => false,
      endAll() {},
    },
    schemaToCheck: ({ input }) => input,
    idempotencyKey: refuseIdempotencyKey,
    openApi: (spec) => openApiDocument(spec, false),
  };
}
