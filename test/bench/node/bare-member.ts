/**
 * The least that a replicated write needs on Node: the same network trips and one fdatasync on each
 * member, in the thread pool. `PORT FILE [FOLLOWER_PORT...]`; a member with followers leads. It has
 * no framing, so only one write may be on its way.
 */
import { once } from 'node:events';
import { fdatasync, openSync, writeSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';

const [port, file, ...followerPorts] = process.argv.slice(2);
const log = openSync(file!, 'a');
const ANSWER = new Uint8Array(1);

let written = 0;
let synced = 0;
let isSyncing = false;
/** The bytes that each follower has acknowledged. */
const acknowledged = followerPorts.map(() => 0);
let asker: Socket | null = null;
let answered = 0;

function sync(): void {
  if (isSyncing || synced === written) return;
  const covered = written;
  isSyncing = true;
  fdatasync(log, (error) => {
    if (error !== null) throw error;
    isSyncing = false;
    synced = covered;
    sync();
    answer();
  });
}

function answer(): void {
  const isLeader = followerPorts.length > 0;
  const durable = isLeader ? Math.min(synced, Math.max(...acknowledged)) : synced;
  if (durable <= answered) return;
  answered = durable;
  asker?.write(isLeader ? ANSWER : `${durable}\n`);
}

async function dial(to: string, index: number): Promise<Socket> {
  for (;;) {
    const socket = connect({ host: '127.0.0.1', port: Number(to), noDelay: true });
    try {
      await once(socket, 'connect');
    } catch {
      await pause(50);
      continue;
    }
    return socket.on('data', (lines) => {
      acknowledged[index] = Number(String(lines).split('\n').at(-2));
      answer();
    });
  }
}

const followers = await Promise.all(followerPorts.map(dial));
createServer({ noDelay: true }, (socket) => {
  socket.on('error', () => {});
  socket.on('data', (bytes: Uint8Array) => {
    asker = socket;
    for (const follower of followers) follower.write(bytes);
    written += writeSync(log, bytes);
    sync();
  });
}).listen(Number(port), '127.0.0.1');
