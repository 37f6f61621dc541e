/**
 * Runs the same tests in the simulator and on real sockets, to prove that a protocol's member sees
 * the same behaviour in both.
 */
import { describe, expect, test } from 'vitest';
import { play } from '../sim/protocols/play.ts';
import { clusterOf } from './cluster.ts';

/**
 * Each driver makes one client send `calls` to n1 in order. It returns the outputs (undefined for
 * an unanswered call), and the text of all warnings and failures.
 */
const DRIVERS = {
  simulated(options, calls) {
    const outputs = calls.map(() => undefined);
    let next = -1;
    const workload = () => ({
      next: () => ({ to: 'n1', ...(calls[++next] ?? { f: 'idle' }) }),
      learn: (_operation, output) => next < calls.length && outputs.splice(next, 1, output),
    });
    const {
      sentence,
      reason,
      warnings = [],
    } = play(
      { name: 'contract', members: 2, messages: ['Note'], workload, ...options },
      {
        date: '2027-01-01',
        workload: { kind: 'protocol', clients: 1, rate: 20, timeout: '200ms', for: '2s' },
      },
    );
    return { outputs, told: [sentence, reason, ...warnings].join('\n') };
  },
  async deployed(options, calls) {
    const { serve, connect, log } = await clusterOf(2, undefined, options);
    await serve('n2');
    await serve('n1');
    const [client, outputs, errors] = [await connect(), [], []];
    for (const call of calls)
      outputs.push(await client.call({ to: 'n1', ...call }).catch((e) => void errors.push(e)));
    return { outputs, told: [...errors, log()].join('\n') };
  },
};

/**
 * Builds a protocol member from the handlers that `start(ports)` returns: one for each client
 * operation, and one for each other type of input.
 */
const memberOf = (start) => (ports) => {
  const handlers = start(ports);
  return {
    state: () => null,
    step: (input) => handlers[input.request?.f ?? input.type]?.(input.request ?? input, input.at),
  };
};
const answer = (request, output = null) => ({ replies: [{ request, output }] });
const note = (to, fields = {}) => ({ to, message: { type: 'Note', ...fields } });

describe.each(Object.entries(DRIVERS))('%s', (_name, drive) => {
  test('messages in persist.send leave after the write, and before those sent in response to Persisted', async () => {
    const member = memberOf(({ name }) => {
      const seen = [];
      let request;
      return {
        write({ id }) {
          request = id;
          const persist = { records: { a: 1 }, tag: 'first', send: [note(name, { n: 'held' })] };
          return { persist, send: [note(name, { n: 'at once' })] };
        },
        Receive({ message: { n } }) {
          seen.push(n);
          if (n === 'at once') return { persist: { send: [note(name, { n: 'behind' })] } };
          if (n === 'own') return { persist: { records: { a: 2 }, ...answer(request, [...seen]) } };
        },
        Persisted({ tag = 'second' }) {
          seen.push(tag);
          if (tag === 'first') return { send: [note(name, { n: 'own' })] };
        },
        read: ({ id }) => ({ persist: { records: {}, ...answer(id, seen.slice(5)) } }),
      };
    });
    const calls = ['write', 'read', 'read'].map((f) => ({ f }));
    expect((await drive({ member, sendsToSelf: true }, calls)).outputs).toEqual([
      ['at once', 'first', 'held', 'behind', 'own'],
      ['second'],
      ['second'],
    ]);
  });

  test('clocks show a real date, and ids are large, distinct and 32 apart', async () => {
    const member = memberOf(() => ({
      show: ({ id, operation, client }, at) => answer(id, { id, operation, client, at }),
    }));
    const [first, second] = (await drive({ member }, [{ f: 'show' }, { f: 'show' }])).outputs;
    expect(Number.isInteger(first.at) && first.at > Date.UTC(2026, 0)).toBe(true);
    expect(first.client).toMatch(/^c\d{9,}$/);
    expect(Math.min(first.id, first.operation)).toBeGreaterThan(2 ** 32);
    expect(first.id).not.toBe(first.operation);
    const { id, operation, client } = first;
    expect(second).toMatchObject({ id: id + 32, operation: operation + 32, client });
  });

  test('without sendsToSelf, a message to oneself is lost with a warning', async () => {
    const member = memberOf(({ name }) => {
      let received = 0;
      return {
        send: ({ id }) => ({ send: [note(name)], ...answer(id, received) }),
        Receive: () => void received++,
      };
    });
    const { outputs, told } = await drive({ member }, [{ f: 'send' }, { f: 'send' }]);
    expect(outputs).toEqual([0, 0]);
    expect(told).toContain('sendsToSelf: true');
  });

  test('a member that sends itself messages endlessly breaks the contract', async () => {
    const member = memberOf(({ name }) => {
      const send = () => ({ send: [note(name), note(name)] });
      return { send, Receive: send };
    });
    const { told } = await drive({ member, sendsToSelf: true }, [{ f: 'send' }]);
    expect(told).toContain('it sent itself 100000 messages in a row, most recently Note');
  });

  test('inputs, messages and outputs arrive as frozen copies with sorted keys and plain bytes', async () => {
    const value = () => ({ long: Buffer.from('a'), z: -0 });
    const shapeOf = (one) =>
      [Object.keys(one), one.long, Object.is(one.z, 0), Object.isFrozen(one)].join(' ');
    const member = memberOf(({ name }) => ({
      input: ({ id, input }) => answer(id, shapeOf(input)),
      output: ({ id }) => answer(id, value()),
      message({ id, input: to }) {
        const sent = note(to, { id, value: value() });
        return { send: [sent] };
      },
      Receive({ message: { id, value: received, shape = shapeOf(received) } }) {
        return name === 'n1' ? answer(id, shape) : { send: [note('n1', { id, shape })] };
      },
    }));
    const { outputs } = await drive({ member, sendsToSelf: true }, [
      { f: 'input', input: value() },
      { f: 'message', input: 'n1' },
      { f: 'message', input: 'n2', retry: true },
      { f: 'output' },
    ]);
    expect([...outputs.slice(0, 3), shapeOf(outputs[3]).replace('false', 'true')]).toEqual(
      Array(4).fill('z,long 97 true true'),
    );
  });

  test('a message has the contents that it had when step returned it', async () => {
    const member = memberOf(({ name }) => {
      const [bytes, list] = [new Uint8Array(1), []];
      return {
        send({ id }) {
          const message = Object.freeze({ type: 'Note', id, bytes, list });
          const persist = { records: { a: 1 }, send: [{ to: name, message }] };
          return { persist, send: [note(name)] };
        },
        Receive({ message }) {
          if (message.id) return answer(message.id, [...message.bytes, ...message.list]);
          bytes[0] = list.push(1);
        },
      };
    });
    expect((await drive({ member, sendsToSelf: true }, [{ f: 'send' }])).outputs).toEqual([[0]]);
  });

  test('an oversized message, output or input is dropped and reported', async () => {
    const large = new Uint8Array(15 << 20);
    const member = memberOf(({ name }) => ({
      send: ({ id }) => ({ send: [note('n2', { id, large }), note('n2', { id })] }),
      Receive: ({ message: { id, large, size = large?.length ?? 0 } }) =>
        name === 'n1' ? answer(id, size) : { send: [note('n1', { id, size })] },
      get: ({ id }) => answer(id, large),
    }));
    const calls = [{ f: 'send', retry: true }, { f: 'get' }, { f: 'put', input: large }];
    const { outputs, told } = await drive({ member }, calls);
    expect(outputs).toEqual([0, undefined, undefined]);
    for (const what of ['message.* Note', 'output', 'input of put'])
      expect(told).toMatch(new RegExp(`${what}.* limit`));
  });
});
