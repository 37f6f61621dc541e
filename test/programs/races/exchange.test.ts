/** Proves to which request a statement is attributed when the two share connections or locks. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Exchange } from '../../../packages/programs/src/run/races/exchange.ts';

const CLIENT = { id: 3, arm() {}, systemTimers: { setImmediate: (run) => run() } };
const SERVICE = { id: 2 };

/** The end that has dialed a connection has an even id, and the other end the next one. */
function start() {
  const exchange = new Exchange({ choices: { events: 8 } }, [CLIENT], undefined, false);
  onTestFinished(() => exchange.origins.stop());
  const sent = [];
  const write = (request, host, connection, texts = []) =>
    exchange.origins.within(request, () =>
      exchange.onRequest(
        host,
        connection,
        texts.map((text) => sent[sent.push({ text }) - 1]),
      ),
    );
  return {
    exchange,
    write,
    /** Answers all statements that were sent, and returns all that are answered. */
    answer() {
      for (const statement of sent.splice(0)) exchange.onAnswer(null, { id: 3 }, { statement });
      return exchange.statements;
    },
    send: (request, id, ...texts) => write(request, SERVICE, { id }, texts),
  };
}

test('a statement has waited if the other request wakes its connection, unless it is a commit', () => {
  const { exchange, send, answer } = start();
  send(0, 2, 'UPDATE a');
  send(1, 4, 'UPDATE a', 'COMMIT');
  send(1, 6, 'UPDATE b');
  exchange.onWoken({ id: 5 }, 3);
  exchange.onWoken({ id: 7 }, 5);
  expect(answer().map(({ hasWaited }) => hasWaited)).toEqual([false, true, false, false]);
});

test.each([
  ['are split if they are the same twice', {}, [0, 1]],
  ['are not split if they differ', { second: 'DEL a' }, [0, 0]],
  ['are not split on another connection', { id: 4 }, [0, 0]],
  ['are not split while the other request waits', { isAnswered: false }, [0, 0]],
  ['are not split once the other request has ended', { status: 200 }, [0, 0]],
])('commands that are written together %s', (_, options, requests) => {
  const { second = 'SET a 2', id = 2, isAnswered = true, status = null } = options;
  const { exchange, send, answer } = start();
  send(1, 2, 'GET a');
  if (isAnswered) answer();
  exchange.clientCalls[1] = { status };
  send(0, id, 'SET a 1', second);
  expect(
    answer()
      .slice(1)
      .map(({ request }) => request),
  ).toEqual(requests);
});

test("a statement of neither request is a worker's, unless it is an idle poll", () => {
  const { exchange } = start();
  for (const isIdle of [true, false]) {
    const statement = { text: 'GET jobs' };
    exchange.onRequest(SERVICE, { id: 2 }, [statement]);
    exchange.onAnswer(null, null, { statement }, isIdle);
  }
  expect(exchange.statements).toMatchObject([{ sender: 'worker', request: 0 }]);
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
