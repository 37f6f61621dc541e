/** Probes db-1 from outside, by the protocol of Redis, and returns every sample. */
import { setTimeout as sleep } from 'node:timers/promises';
import { operation } from 'seedraft/programs';
import { FAULT_AT, KIND } from './kind.js';
import { ask, open } from './resp.js';

const [FROM, UNTIL, EVERY] = [FAULT_AT - 100, FAULT_AT + 700, 100];
const until = (millis) => sleep(millis - performance.now());
let iterations = 0;

async function samplesOf(probe) {
  const samples = [];
  for (let at = FROM; at < UNTIL; at = Math.max(at + EVERY, performance.now())) {
    await until(at);
    const sample = await probe().then(
      (value) => ({ value }),
      ({ name, code, message }) => ({
        error: name === 'AbortError' ? 'timeout' : (code ?? message),
      }),
    );
    samples.push({ ...sample, took: performance.now() - at });
  }
  return samples;
}

/** Members tell their date only to the second, and their monotonic clock by expiry. */
async function dateOfMember() {
  const signal = AbortSignal.timeout(600);
  const { headers } = await fetch('http://db-1:7002/healthz', { signal });
  return Date.parse(headers.get('date')) - Date.now();
}

async function probeAll() {
  await until(FROM - 100);
  const [pings, writes, clocks] = [open(), open(), open()];
  await ask(clocks, 'SET clock 1 PX 1000000');
  const setAt = performance.now();
  const ahead = async () => 1e6 - (await ask(clocks, 'PTTL clock')) - (performance.now() - setAt);

  const probes = {
    ping: () => ask(pings, 'PING'),
    connect() {
      const socket = open();
      return ask(socket, 'PING').finally(() => socket.destroy());
    },
    async write() {
      await ask(writes, 'SET key 1');
      if (KIND === 'servers') await ask(writes, 'WAIT 1 0');
    },
    ahead,
    ...(KIND === 'cluster' && { date: dateOfMember }),
    iterations: async () => iterations,
  };
  const entries = Object.entries(probes).map(async ([name, probe]) => [
    name,
    await samplesOf(probe),
  ]);
  return Object.fromEntries(await Promise.all(entries));
}

export default function client({ client, iteration }) {
  iterations += 1;
  if (client === 1 && iteration === 1) void operation('probe', probeAll);
}
