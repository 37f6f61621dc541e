/** A `fetch` that answers like a cluster, in virtual time and with faults. */
import { connect } from 'seedraft/browser';
import { afterEach, beforeEach, vi } from 'vitest';

export function useVirtualTime() {
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    vi.spyOn(Math, 'random').mockReturnValue(0.5);
  });
  afterEach(() => {
    vi.useRealTimers();
    vi.unstubAllGlobals();
    vi.restoreAllMocks();
  });
}

export const after = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
export const range = (length) => Array.from({ length }, (_, at) => at);
export const fail = () => Promise.reject(new TypeError('fetch failed'));
export const jwt = (sub, iat, iss, tenant) =>
  `e30.${Buffer.from(JSON.stringify({ sub, iat, iss, tenant })).toString('base64url')}.x`;

const refusal = (status, code, outcome = 'not applied') =>
  Response.json({ error: { code, message: '', outcome } }, { status });
const ofMachine =
  (code, details = '', status = 503) =>
  async (_, delay) => {
    await after(delay);
    const error = { code, message: details, outcome: 'not applied', details };
    return Response.json({ error }, { status, headers: { 'seedraft-index': 1 } });
  };

/** `run` applies the command after the request's delay, and resolves with the member's answer. */
export const FAULTS = {
  none: (run) => run(),
  offline: fail,
  memberDown: () =>
    Promise.reject(new TypeError('fetch failed', { cause: { code: 'ECONNREFUSED' } })),
  lostAnswer: (run) => run().then(fail),
  lateRequest: (run) => run() && fail(),
  silence: () => new Promise(() => {}),
  noLeader: async () => refusal(503, 'NO_LEADER'),
  deposedLeader: async (run) => run() && refusal(504, 'TIMEOUT', 'unknown'),
  proxyError: async (run) => run() && new Response('', { status: 502 }),
  expiredToken: async () => refusal(401, 'UNAUTHORIZED'),
  tooManyEffects: ofMachine('TOO_MANY_EFFECTS'),
  indexBuild: ofMachine('TRY_AGAIN', 'the index is being built'),
  blockedHandler: ofMachine('LIMIT_EXCEEDED', 'it has not returned in several attempts', 422),
  overload: ofMachine('TRY_AGAIN', 'the leader is busy'),
};

/** Returns the user behind a token: that of a JWT's claims, or else its part before a slash. */
export function callerOf(token) {
  if (!token?.startsWith('e30.')) return token?.split('/')[0].replace(/^write$/, 'role $&');
  const { sub, iss, tenant } = JSON.parse(Buffer.from(token.split('.')[1], 'base64url'));
  return sub ? `${sub} of ${iss} in ${tenant}` : token;
}

/**
 * Replaces `fetch` with a fake cluster, which runs a command once per caller and idempotency key.
 * Returns the list of the commands that it has run. With `isOld`, a member names no users.
 */
export function network(faultFor = () => ({})) {
  const [log, indexes] = [[], new Map()];
  vi.stubGlobal('fetch', (url, { headers, body, signal }) => {
    const token = headers.get('authorization')?.split(' ')[1];
    const { fault = 'none', delay = 100, isOld } = faultFor(token, url, body) || {};
    const introduction = JSON.stringify({ id: 'first', user: callerOf(token) ?? '' });
    const own = isOld ? {} : { 'seedraft-member': introduction };
    const run = async () => {
      await after(delay);
      if (url.endsWith('/live')) return Response.json({ result: false }, { headers: own });
      const key = `${callerOf(token)} ${headers.get('idempotency-key')}`;
      if (!indexes.has(key)) indexes.set(key, log.push([JSON.parse(body), token]));
      return Response.json({}, { headers: { ...own, 'seedraft-index': indexes.get(key) } });
    };
    return new Promise((resolve, reject) => {
      signal.addEventListener('abort', reject);
      FAULTS[fault](run, delay).then(resolve, reject);
    });
  });
  return log;
}

export const open = (options) => connect({ urls: ['/a', '/b', '/c'], ...options });

/**
 * Running all timers would never end if an earlier file of this worker had left a repeating one.
 */
const PAST_ALL_TIMEOUTS = 600_000;

/** Runs all timers, and returns how and when each call has ended. */
export async function finish(calls) {
  const began = performance.now();
  const end = ({ code = 'ok', outcome } = {}) => ({ code, outcome, at: performance.now() - began });
  const ends = Promise.all(calls.map((call) => call.then(end, end)));
  await vi.advanceTimersByTimeAsync(PAST_ALL_TIMEOUTS);
  return ends;
}
