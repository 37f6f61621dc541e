/** Proves how a member passes on the results of a machine of `defineMachine`. */
import { defineMachine } from 'seedraft';
import { expect, onTestFinished, test } from 'vitest';
import { encodeRequest, resultOf } from '../../packages/machine/src/protocol.ts';
import { servedMachine } from '../../packages/node/src/driver/served-machine.ts';
import { command, NodeCluster } from '../tools/members.ts';
import { RawClient } from './raw.ts';

const machine = defineMachine({
  name: 'sizes',
  state: () => ({ count: 0 }),
  commands: { small: (state) => ++state.count, large: () => new Uint8Array(17 << 20) },
});

test('the wrapper applies a command to the machine that it wraps', () => {
  const wrapped = machine();
  const served = servedMachine({ machine: wrapped, settings: {} });
  expect(resultOf('small', served.apply(encodeRequest('small'), { time: 0 }))).toBe(1);
  expect(wrapped.state.count).toBe(1);
});

test('in a batch whose reply exceeds the frame limit, only the large result is replaced', async () => {
  const cluster = await NodeCluster.start(1, { machine });
  onTestFinished(() => cluster.stop());
  const client = new RawClient((await cluster.leader()).clientAddress);
  onTestFinished(() => void client.socket.destroy());
  await client.hello();

  const commands = ['small', 'large', 'small'].map((name) => encodeRequest(name));
  client.ask(1, { ...command(null), type: 'Batch', commands });
  const [first, large, last] = (await client.message()).reply.value;
  expect([resultOf('small', first), resultOf('small', last)]).toEqual([1, 2]);
  expect(() => resultOf('large', large)).toThrow('large was applied, but its result is larger');
});
