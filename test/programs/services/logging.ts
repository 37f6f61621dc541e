/** Logs as JSON lines, and serves its own metrics. */
import http from 'node:http';
import client from '@prometheus-io/client';
import pino from 'pino';

const log = pino({ base: null });
client.collectDefaultMetrics();
const requests = new client.Counter({ name: 'requests', help: 'Answered requests' });

async function answer(response: http.ServerResponse): Promise<void> {
  requests.inc();
  response.end(await client.register.metrics());
}

http.createServer((_request, response) => void answer(response)).listen(9090);
const metrics = await (await fetch('http://localhost:9090/metrics')).text();
log.info(metrics.split('\n').find((line) => line.startsWith('requests')));
setImmediate(() => console.log('done'));
