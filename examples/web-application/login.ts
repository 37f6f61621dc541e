/** Hashes passwords and signs tokens, which would take too long for a handler. */
import { randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { SignJWT } from 'jose';
import { RateLimiterMemory, RateLimiterRes } from 'rate-limiter-flexible';
import { connect } from 'seedraft/client';
import { z } from 'zod';
import { SESSION_DAYS } from './accounts.ts';
import { secret, userId } from './app.ts';
import machine from './machine.ts';
import { MESSAGES } from './messages.ts';

type Answer = [status: number, text: string];

const { ENDPOINTS = '127.0.0.1:8082', SEEDRAFT_TOKEN = '' } = process.env;
const key = secret();
export const db = await connect({
  endpoints: ENDPOINTS.split(','),
  token: SEEDRAFT_TOKEN,
  machine,
});

const MAX_BODY_LENGTH = 4096;
/** These rate limits are in memory, so they apply per login server. Durations are in seconds. */
const requestsByIp = new RateLimiterMemory({ points: 30, duration: 60 });
const guessesByUser = new RateLimiterMemory({ points: 10, duration: 300 });

const anyForm = z.looseObject({}, `Send a JSON object of at most ${MAX_BODY_LENGTH} characters.`);
const password = z.string('A password has 8 to 200 characters.').min(8).max(200);
const isNew = z.boolean('Send isNew as true or false.').default(false);
const loginForm = z.object({ id: userId, password, isNew });

const hashOf = (password: string, salt: string) =>
  new Promise<Buffer>((resolve, fail) =>
    scrypt(password, salt, 32, { N: 2 ** 17, maxmem: 2 ** 28 }, (error, hash) =>
      error ? fail(error) : resolve(hash),
    ),
  );

export async function logIn(form: object): Promise<Answer> {
  const { id, password, isNew } = loginForm.parse(form);
  const known = await db.queries.password(id);
  await guessesByUser.consume(id);
  const salt = known?.salt ?? randomUUID();
  const hash = await hashOf(password, salt);
  if (isNew) await db.commands.register({ id, salt, hash: hash.toString('hex') });
  else if (!known || !timingSafeEqual(hash, Buffer.from(known.hash, 'hex')))
    return [401, 'Wrong name or password.'];
  await guessesByUser.delete(id);

  const caller = { id, session: randomUUID() };
  await db.commands.logIn({ ...caller, salt });
  const token = new SignJWT(caller)
    // The client compares `sub` to tell a renewed token from another user's when it retries.
    .setSubject(id)
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime(`${SESSION_DAYS}d`);
  return [200, await token.sign(key)];
}

async function readJson(request: IncomingMessage): Promise<unknown> {
  let text = '';
  // Leaving this loop early would close the connection before the answer.
  for await (const chunk of request.setEncoding('utf8'))
    if (text.length <= MAX_BODY_LENGTH) text += chunk;
  return text.length <= MAX_BODY_LENGTH ? JSON.parse(text) : null;
}

async function answer(request: IncomingMessage): Promise<Answer> {
  // Your proxy appends the last address. The client can forge the ones before it.
  const addresses = `${request.headers['x-forwarded-for'] ?? request.socket.remoteAddress}`;
  await requestsByIp.consume(addresses.split(',').at(-1)!.trim());
  const form = anyForm.parse(await readJson(request).catch(() => null));
  return logIn(form);
}

function failure(error: unknown): Answer {
  if (error instanceof z.ZodError)
    return [400, error.issues.map(({ message }) => message).join('\n')];
  if (error instanceof RateLimiterRes)
    return [429, `Too many attempts. Try again in ${Math.ceil(error.msBeforeNext / 1000)} s.`];
  const message = machine.isRejection(error) && MESSAGES[error.code];
  if (message) return [409, message];
  console.error(error);
  return [503, 'The server has a problem. Try again later.'];
}

export async function handleLogin(request: IncomingMessage, response: ServerResponse) {
  const [status, text] = await answer(request).catch(failure);
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(text);
}
