/**
 * The command line of uring. One member creates the cluster (`-b`), and the others wait until they
 * are told to join: `POST /node/2` at the first one finds the member with number 2 among the
 * addresses of `-p`, tells it to join, and answers once it is a voter. One member joins at a time.
 */
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import type { Membership, Reason } from '../../../api/src/index.ts';
import { ringSize } from '../../../kv/src/index.ts';
import { type Address, formatAddress } from '../../../node/src/index.ts';
import { refusalMessage } from '../../../replica/src/index.ts';
import { UsageError, wholeNumber } from '../../../support/src/index.ts';
import { addressOf } from './flags.ts';
import type { Launch, Launched } from './launch.ts';

export interface UringFlags {
  readonly id: string;
  readonly bootstrap?: true;
  readonly peers?: readonly string[];
  readonly endpoint: string;
  readonly http?: string;
  readonly ringSize?: string;
  readonly answers?: string;
}

export function uringLaunch(flags: UringFlags): Launch {
  const id = wholeNumber('--id', flags.id, 1);
  const listen = addressOf('--endpoint', flags.endpoint);
  const apiListen = flags.http === undefined ? listen : addressOf('--http', flags.http);
  const size = flags.ringSize === undefined ? 0 : wholeNumber('--ring-size', flags.ringSize, 1);
  const answers = flags.answers ?? 'head';
  if (answers !== 'head' && answers !== 'doc') {
    throw new UsageError(`--answers ${answers}: give head or doc.`);
  }

  const directory = `raft-rocks-${id}`;
  const hasData = existsSync(directory) && readdirSync(directory).length > 0;
  if (flags.bootstrap && hasData) {
    throw new UsageError(
      `-b begins a cluster, and ./${directory} holds a member's data already: start it without -b, or remove the directory, which deletes all its data.`,
    );
  }

  const address = formatAddress(listen);
  const peers = (flags.peers ?? []).map((one) => formatAddress(addressOf('--peers', one)));
  // The cluster assigns ids itself, and never reuses one, so uring's number becomes the name.
  const self = { id: 1, name: `n${id}`, peerAddress: address, clientAddress: address };
  return {
    protocol: 'uring',
    id,
    name: `n${id}`,
    listen,
    apiListen,
    directory,
    start: flags.bootstrap
      ? { how: 'bootstrap', clusterId: 'uring', id: 1, members: [self] }
      : hasData
        ? { how: 'existing' }
        : null,
    others: [],
    logLevel: 'info',
    answers,
    membership: (launched) => {
      const hint = flags.bootstrap || hasData ? null : howToJoin(id, peers);
      return membershipOf(launched, { name: `n${id}`, listen, peers, hint });
    },
    waitingMessage: howToJoin(id, peers),
    ...(flags.bootstrap &&
      size > 0 && {
        onStarted: async ({ gateway }) => {
          await gateway.ask({ type: 'Command', command: ringSize('$uring', 'mring', size) });
        },
      }),
  };
}

/** Timeout for becoming a voter. It is below the usual timeout of HTTP clients. */
const JOIN_TIMEOUT_MS = 9000;
const POLL_MS = 50;

interface Self {
  readonly name: string;
  readonly listen: Address;
  readonly peers: readonly string[];
  /** Instructions for making this member join a cluster, or null if it was started with one. */
  readonly hint: string | null;
}

function howToJoin(id: number, peers: readonly string[]): string {
  const [known] = peers;
  const where =
    known === undefined ? 'a member of the cluster' : `a member of the cluster, such as ${known}`;
  return `Member ${id} is in no cluster yet. To add it, send POST /node/${id} to ${where}. That member must have been started with this member's address in -p.`;
}

function inAnotherCluster(number: number, address: string): string {
  return (
    `Member ${number} at ${address} is in a cluster of its own (was it started with -b?). To add it to this cluster, which discards its data: stop it, ` +
    `remove its ./raft-rocks-${number} and start it without -b.`
  );
}

function membershipOf(
  { member, gateway, secret, begin }: Launched,
  { name: ownName, listen, peers, hint }: Self,
): Membership {
  let queue: Promise<unknown> = Promise.resolve();
  let joining: Promise<Reason | null> | null = null;

  const join = async (endpoints: readonly string[]): Promise<Reason | null> => {
    const token = secret === null ? {} : { token: secret };
    const start = { how: 'join', endpoints, name: ownName, within: JOIN_TIMEOUT_MS } as const;
    const failure = await begin({ ...start, ...token });
    return failure === null ? null : reason('JOIN_FAILED', failure.message);
  };

  const named = (name: string) =>
    gateway.status().configuration.members.filter((one) => one.name === name);

  const add = async (number: number): Promise<Reason | null> => {
    const name = `n${number}`;
    const before = named(name);
    const found = await find(number);
    if (found === null || found.isJoined) {
      if (before.length > 0) return null;
      if (found !== null)
        return reason('IN_ANOTHER_CLUSTER', inAnotherCluster(number, found.address));
      const asked = peers.join(', ') || 'nobody: there is no -p';
      return reason(
        'UNKNOWN_MEMBER',
        `None of the peers in -p is node ${number} (asked: ${asked}).`,
      );
    }

    const until = performance.now() + JOIN_TIMEOUT_MS;
    const answer = await orderToJoin(number, found.address);
    if (answer !== null) return answer;

    // If the member was in the cluster before its disk was wiped, its old ids are removed once it
    // is a voter again.
    const old = before.map(({ id }) => id);
    while (performance.now() < until) {
      const now = named(name);
      const isVoter = now.some((one) => one.role === 'voter' && !old.includes(one.id));
      const left = now.find((one) => old.includes(one.id));
      if (isVoter && left === undefined) return null;
      if (isVoter && left !== undefined) {
        const changes = [{ type: 'remove', id: left.id }] as const;
        await gateway.ask({ type: 'ChangeMembership', mode: 'single', changes });
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
    return reason('LAGGING', refusalMessage('LAGGING'));
  };

  /** Finds the peer with this number. It `isJoined` if it has a log, and so is in a cluster. */
  const find = async (number: number) => {
    const others = peers.filter((address) => address !== formatAddress(listen));
    const found = await Promise.all(
      others.map(async (address) => {
        const answer = await ask(address, 'GET', '/status');
        const status = answer as { id?: unknown; last_index?: unknown } | null;
        return status?.id === number ? { address, isJoined: status.last_index !== 0 } : null;
      }),
    );
    return found.find((one) => one !== null) ?? null;
  };

  const orderToJoin = async (number: number, address: string): Promise<Reason | null> => {
    const known = gateway.status().configuration.members.map((one) => one.clientAddress);
    const endpoints = known.filter((one) => one !== address);
    const answer = await ask(address, 'POST', `/node/${number}/join`, { endpoints });
    if (answer === true) return null;
    const answered = JSON.stringify(answer);
    return reason('JOIN_FAILED', `Member ${number} at ${address} did not join: ${answered}.`);
  };

  /** Sends an HTTP request to a peer. Returns null if there is no answer or it is not JSON. */
  const ask = async (address: string, method: string, path: string, body?: unknown) => {
    try {
      const sent = request(`http://${address}${path}`, {
        method,
        signal: AbortSignal.timeout(JOIN_TIMEOUT_MS),
        headers: {
          // A peer on loopback may not know the name that -p has for it, and would refuse that name.
          host: 'localhost',
          ...(secret !== null && { authorization: `Bearer ${secret}` }),
        },
      });
      // An error after the response has begun also ends the reading of its body.
      sent.on('error', () => {}).end(JSON.stringify(body));
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      return await json(response);
    } catch {
      return null;
    }
  };

  return {
    waiting: () => {
      const isWaiting = hint !== null && joining === null && member.node === null;
      return isWaiting ? reason('NOT_JOINED', hint) : null;
    },
    add: (id) => {
      const added = queue.then(() => add(id));
      queue = added.catch(() => {});
      return added;
    },
    /** Joins the cluster that this member was told of. Further calls have no effect. */
    join: async (endpoints) => {
      if (member.node !== null) return null;
      joining ??= join(endpoints).finally(() => {
        joining = null;
      });
      return await joining;
    },
  };
}

function reason(code: string, text: string): Reason {
  return { code, sentence: text, isDefinite: true };
}
