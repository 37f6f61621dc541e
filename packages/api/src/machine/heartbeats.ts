/**
 * A browser cannot tell a member that waits for a slow link from a member that is down. So a client
 * may ask for heartbeats: while the answer is delayed, the member writes filler into the response
 * body (docs/applications/http.md).
 */
import type { HttpAnswer, HttpRequest } from '../http.ts';

/** The browser client waits 7 s for the first heartbeat, and connecting can take 3 s of that. */
const HEARTBEAT_MS = 3000;
const WANTS_HEARTBEATS = /;\s*heartbeat=1\b/;
const HEADERS = { 'cache-control': 'no-store', 'x-accel-buffering': 'no' };

export function withHeartbeats(
  { headers }: HttpRequest,
  answer: Promise<HttpAnswer>,
): Promise<HttpAnswer> {
  if (!WANTS_HEARTBEATS.test(headers.accept ?? '')) return answer;
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      const delayed = { body: answer.then(asBody), heartbeat: HEARTBEAT_MS };
      resolve({ status: 202, type: 'application/json', headers: HEADERS, body: '\n', delayed });
    }, HEARTBEAT_MS);
    void answer.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Moves the status and the headers into the body, which is an object in JSON. */
function asBody({ status, headers, body }: HttpAnswer): string {
  const head = JSON.stringify({ status, headers });
  return body === '{}' ? head : `${head.slice(0, -1)},${body.slice(1)}`;
}
