// The services and their clients share these helpers.
import { operation } from 'seedraft/programs';

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export function refuse(status, message) {
  throw Object.assign(new Error(message), { status });
}

/** Returns the first row of a result, or ends the request with 404. */
export const one = ({ rows }) => rows[0] ?? refuse(404, 'not found');

export async function transaction(db, work, begin = 'BEGIN') {
  const tx = await db.connect();
  try {
    await tx.query(begin);
    const result = await work(tx);
    await tx.query('COMMIT');
    return result;
  } catch (error) {
    await tx.query('ROLLBACK');
    throw error;
  } finally {
    tx.release();
  }
}

/** Repeats a worker's turn, and rests unless the turn returns true. */
export async function loop(turn) {
  for (;;) if (!(await turn().catch(console.error))) await sleep(200);
}

/** Sends a request such as `GET /orders`, to `app` unless the address names a host. */
export async function call(request, body, jar = {}) {
  const [method, address] = request.split(' ');
  const response = await fetch(new URL(address, 'http://app').href, {
    method,
    headers: { 'content-type': 'application/json', ...jar },
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(30_000),
  });
  const cookie = response.headers.get('set-cookie');
  if (cookie) jar.cookie = cookie.split(';')[0];
  const text = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status} ${text}`);
  return text ? JSON.parse(text) : null;
}

/** Makes a client. Each pass is a new user, who has a name and keeps a cookie. */
export function flow(test) {
  return ({ client, iteration }) => {
    const jar = {};
    const step = (name, request, body) => operation(name, () => call(request, body, jar));
    const until = (name, request, done) =>
      operation(name, async () => {
        for (let attempt = 0; attempt < 20; attempt += 1) {
          const answer = await call(request, undefined, jar);
          if (done(answer)) return answer;
          await sleep(250);
        }
        throw new Error('gave up waiting');
      });
    return test({ me: `user-${client}-${iteration}`, iteration, step, until });
  };
}
