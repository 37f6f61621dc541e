/**
 * Guarantees of a healthy cluster. The first client of `seedraft fuzz members` checks them after
 * all faults have ended, whatever state those left connections, addresses and files in.
 */
import { createServer } from 'node:net';
import { setTimeout as wait } from 'node:timers/promises';
import {
  type Client,
  type ConnectOptions,
  connect,
  openBackup,
  SeedraftError,
} from '../../../client/src/index.ts';
import type { Member } from '../../../core/src/index.ts';
import { dial, withTimeout } from '../clients/dial.ts';
import { exchange } from '../clients/http.ts';
import { RedisConnection, RedisError } from '../clients/redis.ts';
import { UnexpectedAnswer } from '../store.ts';
import { timeoutOfPage } from './inspect.ts';
import { HTTP_PORT, MEMBERS, PORTS } from './ports.ts';
import { checkSlowHolders } from './slow-answers.ts';

/** Longer than a healthy member needs for any answer, ms. */
const TIMEOUT = 3000;
/** A timeout in ms above the 24 days that Node's timers support. */
const LONG = 3_600_000_000;
/** The checks use a key outside the history. */
const KEY = 'guarantee';
/** Applications delete this many keys in one command, for example to log out all sessions. */
const MANY_KEYS = 20_001;
/** More connections than the monitoring port keeps open. */
const IDLE = 257;
/** Simulated addresses that no machine has, so that nothing answers. */
const UNREACHABLE = Array.from({ length: 8 }, (_, at) => `10.0.1.${at}`);
/** The limit for three members in two seconds. Their back-off grows from 20 ms to a second. */
const MAX_DIALS = 60;
/** The members' `max-state`, in bytes. */
export const STATE_LIMIT = 256 * 1024;
export const PAGES = [
  '/healthz',
  '/readyz',
  '/metrics',
  '/status',
  '/cluster',
  '/',
  '//',
  '/%',
  '*',
];

/** The checks by name. Each throws an error that says what is wrong. */
export const GUARANTEES: Readonly<Record<string, () => Promise<void>>> = {
  'the port for monitoring answers every path': atEachMember(async (member) => {
    for (const path of PAGES) await page(member, path);
  }),

  'idle connections keep no probe waiting': atEachMember(async (member) => {
    const dialled = Array.from({ length: IDLE }, () => dial(`${member}:${HTTP_PORT}`, TIMEOUT));
    const idle = await Promise.all(dialled);
    try {
      await page(member, '/healthz');
    } finally {
      for (const socket of idle) socket.destroy();
    }
  }),

  'Redis commands that overlap are all answered': atEachMember((member) => {
    const commands = Array.from({ length: 5 }, (_, at) => ['SET', KEY, `${at}`]);
    return askRedis(member, commands, 1);
  }),

  'Redis libraries get what they ask for': atEachMember((member) =>
    askRedis(member, [
      ['CLIENT', 'SETINFO', 'LIB-NAME', 'seedraft'],
      ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'],
      ['SCAN', '0', 'COUNT', '10', 'TYPE', 'string'],
      ['SCAN', '-1'],
    ]),
  ),

  'Redis deletes as many keys as a request holds': () =>
    askRedis(MEMBERS[0]!, [['DEL', ...Array.from({ length: MANY_KEYS }, () => KEY)]]),

  'a client that reaches only one member can write': atEachMember((member) =>
    withClient([member], TIMEOUT, (client) => client.kv('default').put(KEY, '')),
  ),

  'addresses that lead nowhere delay a client only once': atEachMember((member) =>
    withClient([...UNREACHABLE, member], 1500, (client) => client.kv('default').put(KEY, '')),
  ),

  'the list of members leads to each of them': atEachMember((member) =>
    withClient([member], TIMEOUT, async ({ members }) => {
      for (const { peerAddress } of (await members.configuration()).members) {
        (await dial(peerAddress, TIMEOUT)).destroy();
      }
    }),
  ),

  'a newcomer that hangs up is dialled ever more rarely': async () => {
    let dials = 0;
    const newcomer = createServer((socket) => {
      dials += 1;
      socket.destroy();
    }).listen(PORTS.native);
    try {
      await withClient(MEMBERS, TIMEOUT, async ({ members }) => {
        const peerAddress = `client-1:${PORTS.native}`;
        const id = await members.add({ peerAddress, clientAddress: '' });
        await wait(2000);
        await members.remove(id);
      });
    } finally {
      newcomer.close();
    }
    if (dials > MAX_DIALS)
      throw new Error(`the newcomer was dialled ${dials} times in two seconds`);
  },

  'a client that expects TLS is told at once that there is none': async () => {
    const code = await withClient(MEMBERS, TIMEOUT, async () => {}, { tls: {} }).catch(codeOf);
    if (code !== 'TLS_UNSUPPORTED')
      throw new Error(`the client got ${code} instead of TLS_UNSUPPORTED`);
  },

  'one address has one member': () =>
    withClient(MEMBERS, TIMEOUT, async ({ members }) => {
      const [{ peerAddress }] = (await members.configuration()).members as [Member];
      try {
        await members.remove(await members.add({ peerAddress, clientAddress: '' }));
      } catch (error) {
        if (codeOf(error) === 'ADDRESS_IN_USE') return;
        throw error;
      }
      throw new Error(`the cluster accepted a second member with the address ${peerAddress}`);
    }),

  'what an operator changes in the list of members stays': () =>
    withClient(MEMBERS, TIMEOUT, async ({ members }) => {
      const before = (await members.configuration()).members;
      const balanced = (id: number): string => `balancer-${id}:${PORTS.native}`;
      for (const one of before) await members.update({ ...one, clientAddress: balanced(one.id) });
      await wait(1500);
      const after = (await members.configuration()).members;
      for (const one of before) await members.update(one);
      const wrong = after.find(({ id, clientAddress }) => clientAddress !== balanced(id));
      if (wrong !== undefined)
        throw new Error(
          `the client address of ${wrong.name} has changed back to ${wrong.clientAddress} after an operator's update`,
        );
    }),

  'a backup may take as long as somebody allows': async () => {
    const endpoints = MEMBERS.map((member) => `${member}:${PORTS.native}`);
    const signal = AbortSignal.timeout(TIMEOUT);
    const { chunks } = await openBackup({ endpoints, timeout: LONG, silence: LONG, signal });
    let bytes = 0;
    for await (const chunk of chunks) bytes += chunk.length;
    if (bytes === 0) throw new Error('the backup is empty');
  },

  'a lock has one holder although answers are slow': () =>
    withClient(MEMBERS, TIMEOUT, checkSlowHolders),

  'at the limit of the state there is room again after a deletion': () =>
    withClient(MEMBERS, TIMEOUT, async (client) => {
      const kv = client.kv('default');
      const keys = Array.from({ length: 5 }, (_, at) => `${KEY}/${at}`);
      const lock = await client.lock(KEY, { ttl: 1000 });
      try {
        for (const key of keys) await kv.put(key, 'x'.repeat(STATE_LIMIT / 4));
        throw new Error('the cluster accepted writes beyond the size limit of its state');
      } catch (error) {
        if (codeOf(error) !== 'STATE_LIMIT') throw error;
      }
      await wait(1000);
      if (!lock.isHeld) throw new Error('a lock was lost while the state was at its size limit');
      await lock.release();
      for (const key of keys) await kv.delete(key);
      await kv.put(KEY, '');
    }),
};

const codeOf = (error: unknown): string | null =>
  error instanceof SeedraftError ? error.code : null;

function atEachMember(ask: (member: string) => Promise<void>): () => Promise<void> {
  return async () => {
    for (const member of MEMBERS) {
      try {
        await ask(member);
      } catch (error) {
        throw new Error(`${member}: ${(error as Error).message}`);
      }
    }
  };
}

async function page(member: string, path: string): Promise<void> {
  const endpoint = `${member}:${HTTP_PORT}`;
  const { status, text } = await exchange({ endpoint, method: 'GET', path }, timeoutOfPage(path));
  if (![200, 404, 503].includes(status)) throw new Error(`GET ${path}: ${status} ${text}`);
}

/** Sends Redis commands `spacing` ms apart, and throws if one is refused. */
export async function askRedis(
  member: string,
  commands: readonly (readonly string[])[],
  spacing = 0,
): Promise<void> {
  const socket = await dial(`${member}:${PORTS.redis}`, TIMEOUT);
  try {
    const replies = await withTimeout(
      TIMEOUT,
      socket,
      new RedisConnection(socket).ask(commands, spacing),
    );
    const refusal = replies.find((reply) => reply instanceof RedisError);
    if (refusal !== undefined)
      throw new UnexpectedAnswer('redis', `${commands[0]![0]}`, refusal.message);
  } finally {
    socket.destroy();
  }
}

export async function withClient(
  hosts: readonly string[],
  timeout: number,
  act: (client: Client) => Promise<unknown>,
  more: Partial<ConnectOptions> = {},
): Promise<void> {
  const endpoints = hosts.map((host) => `${host}:${PORTS.native}`);
  const timeouts = { connect: timeout, call: timeout };
  const client = await connect({ endpoints, timeouts, ...more });
  try {
    await act(client);
  } finally {
    await client.close({ within: 0 });
  }
}
