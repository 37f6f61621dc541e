/** One iteration of a simulated client: it writes or reads a key at any member. */
import { request } from 'node:http';
import { json } from 'node:stream/consumers';
import { operation } from 'seedraft/programs';

const below = (count) => Math.floor(Math.random() * count);

async function call(method, key, body) {
  const url = `http://node-${1 + below(3)}/${key}`;
  const response = await new Promise((resolve, reject) => {
    request(url, { method, signal: AbortSignal.timeout(1000) }, resolve)
      .on('error', reject)
      .end(body);
  });
  const { outcome, code = outcome, value } = await json(response);
  if (response.statusCode === 200) return value;
  throw Object.assign(new Error(code), response.statusCode === 503 && { outcome: 'not applied' });
}

export default function iterate() {
  const [key, value] = [`key-${below(4)}`, `${below(1e6)}`];
  return below(3) === 0
    ? operation('get', { key }, () => call('GET', key))
    : operation('put', { key, value }, () => call('PUT', key, value));
}
