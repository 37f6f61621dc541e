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
 * By the role that they need, then by method and path: `PUT /store/:key/:value`. A part `:number`
 * only takes positive numbers.
 */
export type Routes<C> = Readonly<
  Record<Exclude<Access, 'none'>, Readonly<Record<string, Handler<C>>>>
>;

/**
 * `refuse` puts into the protocol's words that there is no route (404), not with this method (405),
 * or not for this client (401).
 */
export function router<C>(
  routes: Routes<C>,
  refuse: (status: 401 | 404 | 405, sentence: string) => HttpAnswer,
): (request: HttpRequest, context: C) => Promise<HttpAnswer> {
  const all = (['read', 'write', 'admin'] as const).flatMap((needs) =>
    Object.entries(routes[needs]).map(([name, handler]) => {
      const [method = '', path = ''] = name.split(' /');
      return { method, parts: path.split('/'), needs, handler };
    }),
  );
  return async (request, context) => {
    const { segments, access } = request;
    const there = all.filter(({ parts }) => fits(parts, segments));
    if (there.length === 0) return refuse(404, 'there is no such route.');
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const route = there.find((one) => one.method === method);
    if (route === undefined) {
      const allow = there.map((one) => one.method).join(', ');
      return { ...refuse(405, `use ${allow}.`), headers: { allow } };
    }
    if (!mayDo(access, route.needs)) return refuse(401, roleNeeded(route.needs));
    const [first = '', second = ''] = segments.filter((_, at) => route.parts[at]!.startsWith(':'));
    return await route.handler([first, second], context, request);
  };
}

function fits(parts: readonly string[], segments: readonly string[]): boolean {
  return (
    parts.length === segments.length &&
    parts.every((part, at) => {
      const segment = segments[at]!;
      if (part === ':number') return /^[1-9]\d*$/.test(segment);
      return part.startsWith(':') || part === segment;
    })
  );
}
