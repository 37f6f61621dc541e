/**
 * Proves that no port is handed out twice, even while nothing listens on it. Each test asks for so
 * many ports that random choices would collide about twenty times.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';

const MODULE = new URL('../../packages/server/dist/index.js', import.meta.url);

/** Evaluates an expression in a process that keeps its ports until the test ends. */
async function inProcessOfItsOwn(expression: string) {
  const code = `import { freePorts, LocalCluster } from '${MODULE}';
    console.log(JSON.stringify(${expression}));
    process.stdin.resume();`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', code], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.stdin.end());
  const [line] = await once(createInterface(child.stdout), 'line');
  return JSON.parse(line);
}

const repeated = (all) => all.filter((one, at) => all.indexOf(one) !== at);

test('two calls of freePorts in one process return different ports', async () => {
  const ports = await inProcessOfItsOwn('[...await freePorts(450), ...await freePorts(450)]');
  expect(repeated(ports)).toEqual([]);
});

test('two processes find different ports', async () => {
  const first = await inProcessOfItsOwn('await freePorts(450)');
  const second = await inProcessOfItsOwn('await freePorts(450)');
  expect(repeated([...first, ...second])).toEqual([]);
});

test.each([
  ['the saved ports of its members', 'Array.from({ length: 750 }, (_, at) => 23_000 + at)', 0],
  ['the given ports of an API', 'undefined', 23_000],
])('the ports chosen for a cluster avoid %s', async (_, ports, port) => {
  const apis = JSON.stringify([{ protocol: 'redis', listen: { host: '127.0.0.1', port } }]);
  const options = `{ cluster: 'a', folder: '.', size: 250, ports: ${ports}, apis: ${apis} }`;
  const addresses = await inProcessOfItsOwn(`(await LocalCluster.plan(${options})).members
    .flatMap(({ peer, client, http, apis }) => [peer, client, http, apis.redis])`);
  expect(addresses).toHaveLength(1000);
  expect(repeated(addresses)).toEqual([]);
});
