/** Proves to which request a statement is attributed when the two share connections or locks. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Exchange } from '../../packages/programs/src/run/races/traffic.ts';

const CLIENT = { id: 3, arm() {}, systemTimers: { setImmediate: (run) => run() } };
const SERVICE = { id: 2 };

/** The end that has dialed a connection has an even id, and the other end the next one. */
function start() {
  const exchange = new Exchange({ choices: { events: 8 } }, [CLIENT], {}, false);
  onTestFinished(() => exchange.origins.stop());
  const write = (request, host, connection, texts = []) =>
    exchange.origins.within(request, () =>
      exchange.onRequest(
        host,
        connection,
        texts.map((text) => ({ text })),
      ),
    );
  return {
    exchange,
    write,
    send: (request, id, ...texts) => write(request, SERVICE, { id }, texts),
  };
}

test('a statement has waited if the other request wakes its connection, unless it is a commit', () => {
  const { exchange, send } = start();
  send(0, 2, 'UPDATE a');
  send(1, 4, 'UPDATE a', 'COMMIT');
  send(1, 6, 'UPDATE b');
  exchange.onWoken({ id: 5 }, 3);
  exchange.onWoken({ id: 7 }, 5);
  expect(exchange.statements.map(({ hasWaited }) => hasWaited)).toEqual([
    false,
    true,
    false,
    false,
  ]);
});

test.each([
  ['are split if they are the same twice', {}, [0, 1]],
  ['are not split if they differ', { second: 'DEL a' }, [0, 0]],
  ['are not split on another connection', { id: 4 }, [0, 0]],
  ['are not split while the other request waits', { isAnswered: false }, [0, 0]],
  ['are not split once the other request has ended', { status: 200 }, [0, 0]],
])('commands that are written together %s', (_, options, requests) => {
  const { second = 'SET a 2', id = 2, isAnswered = true, status = null } = options;
  const { exchange, send } = start();
  send(1, 2, 'GET a');
  if (isAnswered) exchange.onAnswer(null, null, { statement: exchange.statements[0].statement });
  exchange.statuses[1] = status;
  send(0, id, 'SET a 1', second);
  expect(exchange.statements.slice(1).map(({ request }) => request)).toEqual(requests);
});

test('statements of background work belong to neither request', () => {
  const { exchange } = start();
  const statement = { text: 'GET jobs' };
  exchange.onRequest(SERVICE, { id: 2 }, [statement]);
  exchange.onAnswer(null, null, { statement });
  expect([exchange.statements, exchange.hasStruck]).toEqual([[], false]);
});

test('the second request is released if the first needs its connection', () => {
  const { exchange, write } = start();
  const shared = { id: 2, hold: vi.fn(), release: vi.fn() };
  write(1, CLIENT, shared);
  write(0, CLIENT, { id: 4 });
  expect([exchange.isEntangled, shared.hold.mock.calls.length]).toEqual([false, 1]);
  write(0, CLIENT, shared);
  expect([exchange.isEntangled, shared.release.mock.calls.length]).toEqual([true, 1]);
});
