/** Finds the route of a request in the table of an HTTP protocol. */
import type { HttpAnswer, HttpRequest } from './http.ts';
import { type Access, mayDo, roleNeeded } from './protocol.ts';

/** The variable parts of the path, decoded; missing ones are ''. */
export type Operands = readonly [first: string, second: string];

export type Handler<C> = (
  operands: Operands,
  context: C,
  request: HttpRequest,
) => Promise<HttpAnswer>;

/**
 * Handlers by required role, then by method and path, such as `PUT /store/:key/:value`. The segment
 * `:number` matches only positive integers.
 */
export type Routes<C> = Readonly<
  Record<Exclude<Access, 'none'>, Readonly<Record<string, Handler<C>>>>
>;

/**
 * Builds a request handler from a table of routes. `refuse` formats the protocol's errors for an
 * unknown path (404), a wrong method (405) and a missing role (401).
 */
export function router<C>(
  routes: Routes<C>,
  refuse: (status: 401 | 404 | 405, message: string) => HttpAnswer,
): (request: HttpRequest, context: C) => Promise<HttpAnswer> {
  const all = (['read', 'write', 'admin'] as const).flatMap((needs) =>
    Object.entries(routes[needs]).map(([name, handler]) => {
      const [method = '', path = ''] = name.split(' /');
      return { method, parts: path === '' ? [] : path.split('/'), needs, handler };
    }),
  );

  return async (request, context) => {
    const { segments, access } = request;
    const candidates = all.filter(({ parts }) => matchesPath(parts, segments));
    if (candidates.length === 0) return refuse(404, 'there is no such route.');

    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const route = candidates.find((one) => one.method === method);
    if (route === undefined) {
      const allow = candidates.map((one) => one.method).join(', ');
      return { ...refuse(405, `use ${allow}.`), headers: { allow } };
    }

    if (!mayDo(access, route.needs)) return refuse(401, roleNeeded(route.needs));
    const [first = '', second = ''] = segments.filter((_, at) => route.parts[at]!.startsWith(':'));
    return await route.handler([first, second], context, request);
  };
}

function matchesPath(parts: readonly string[], segments: readonly string[]): boolean {
  return (
    parts.length === segments.length &&
    parts.every((part, at) => {
      const segment = segments[at]!;
      if (part === ':number') return /^[1-9]\d*$/.test(segment);
      return part.startsWith(':') || part === segment;
    })
  );
}
