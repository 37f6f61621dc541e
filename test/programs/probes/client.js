/** Each client probes something else; a scenario chooses by their number. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { operation } from 'seedraft/programs';

let kept = null;

async function echo(socket) {
  socket.write('hello');
  const [bytes] = await once(socket, 'data', { signal: AbortSignal.timeout(4000) });
  return String(bytes);
}

async function echoOnKept() {
  kept ??= connect(7, 'db').on('error', ({ code }) => console.log(`kept: ${code}`));
  try {
    return await echo(kept);
  } finally {
    if (kept.destroyed) kept = null;
  }
}

async function echoOnFresh(host) {
  const began = performance.now();
  const socket = connect(7, host);
  await once(socket, 'connect');
  const connecting = performance.now() - began;
  const answer = await echo(socket).finally(() => socket.end());
  return { connecting, answer };
}

async function post(host) {
  const options = { method: 'POST', body: 'hello', signal: AbortSignal.timeout(4000) };
  const response = await fetch(`http://${host}/`, options);
  return response.ok ? response.json() : response.status;
}

const PROBES = [
  () => operation('kept', echoOnKept),
  () => operation('fresh', () => echoOnFresh('app-1')),
  () => operation('clock', () => post('app-1')),
  () => operation('request', () => post('front')),
  () => operation('connection', () => echoOnFresh('proxy')),
];

export default ({ client }) => PROBES[(client - 1) % PROBES.length]();
