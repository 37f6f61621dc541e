import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { callsOf } from '../../packages/machine/src/calls.ts';
import { encodeAnswer, tryAgain } from '../../packages/machine/src/protocol.ts';

const { spec } = defineMachine({
  state: () => ({ rows: table() }),
  caller: { schema: z.object({ id: z.string() }), fromToken: (id) => ({ id }) },
  commands: { order: { access: 'public', run() {} } },
  queries: {},
})();

test.each([undefined, 'ada'])('a retry keeps the token %s if the options change', async (token) => {
  const [options, sent] = [{ token }, []];
  async function command(request) {
    options.token = 'bob';
    return sent.push(request.token) === 1 ? tryAgain(0) : encodeAnswer(undefined);
  }
  await callsOf(spec, { command }).commands.order(undefined, options);
  expect(sent).toEqual([token, token]);
});
