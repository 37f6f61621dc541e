/** Decides whether a step has succeeded, from how its function ended and from its last response. */
import { STATUS_CODES } from 'node:http';
import { shortened } from '../../servers/sessions/session.ts';
import { describe } from '../seen.ts';
import type { Call } from './calls.ts';
import { parsed } from './facts.ts';
import type { Reply } from './trial.ts';

const MAX_REASON = 160;
const GAVE_UP = /time[d ]*out|abort|fetch failed|terminated|socket hang up|ECONN|EPIPE/i;
const DELETES =
  /^(delete|remove|revoke|leave|decline|(log|sign).?out|un(subscribe|follow|like))\b/i;
const WORDS = /^[^\d@]{1,80}$/;
/** A service sends this status on purpose, to ask for another attempt. */
const UNAVAILABLE = 503;

export const errorText = (error: unknown): string =>
  shortened(describe(error).replaceAll(/\s+/g, ' '), MAX_REASON);

interface GraphqlError {
  readonly message?: unknown;
  readonly extensions?: { readonly code?: unknown };
}

/** GraphQL reports its errors with a status of 200. */
function graphqlError(body: unknown): GraphqlError | undefined {
  const { errors } = (body ?? {}) as { errors?: readonly (GraphqlError | null)[] };
  if (typeof errors?.[0]?.message !== 'string') return undefined;
  const isGraphql = Object.keys(body!).every((key) => /^(data|errors|extensions)$/.test(key));
  return isGraphql ? errors[0] : undefined;
}

/** Numbers and lists are left out, since a correct service may read them outside of its lock. */
function flagsAndWords(value: unknown, key = ''): string[] {
  if (typeof value === 'boolean' || (typeof value === 'string' && WORDS.test(value)))
    return [`${key}=${value}`];
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [];
  return Object.entries(value).flatMap(([name, one]) =>
    /(id|token|source)$|cache/i.test(name) ? [] : flagsAndWords(one, name),
  );
}

/** `failure` is null if the function of the step has returned. */
export function readReply(
  step: string,
  failure: { readonly error: unknown } | null,
  call: Call | undefined,
): Omit<Reply, 'micros'> {
  const status = call?.status ?? 0;
  const text = call?.response.body ?? '';
  const location = call?.response.header('location') ?? '';
  const body = parsed(text);
  const error = graphqlError(body);
  const detail = error?.message ?? (location || (text === STATUS_CODES[status] ? '' : text));
  const thrown = failure === null ? '' : errorText(failure.error);
  const isOk = failure === null && status < 400 && error === undefined;
  const hasGivenUp = status < 400 && GAVE_UP.test(thrown);

  // The body of a successful read may say whether it came from a cache, which is no outcome.
  const told = isOk && !call?.commits ? null : (error ?? body);
  const words = flagsAndWords({ told, location, thrown: thrown.replaceAll(/\S*\d\S*/g, '') });
  return {
    outcome: isOk ? 'ok' : hasGivenUp ? 'unknown' : 'refused',
    isServerError:
      (status >= 500 && status !== UNAVAILABLE) ||
      error?.extensions?.code === 'INTERNAL_SERVER_ERROR',
    gist: [isOk, status, ...words].join(' '),
    reason: thrown || errorText(`HTTP ${status}${detail && `: ${detail}`}`),
    isDeletion: [
      step.replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' '),
      call?.method,
      call?.target.replace(/\?.*/, '').split('/').at(-1),
    ].some((text) => DELETES.test(text ?? '')),
  };
}
