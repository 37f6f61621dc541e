/**
 * A connection breaks at a certain message: before it arrives, within it, or just after it. Faults
 * at random times mostly meet idle connections.
 */
import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import { msg } from '../../violations/text.ts';
import { defineFault } from '../define.ts';
import { resolve, target } from '../target.ts';
import type { ProgramFaultWorld } from './world.ts';

/** A database gets statements and sends results. Any other server has requests and responses. */
const MESSAGES = ['request', 'response', 'statement', 'result'] as const;
const ENDINGS = { reset: 'is reset', close: 'is closed', drop: 'goes silent' } as const;

const schema = z.strictObject({
  message: z.enum(MESSAGES).default('response'),
  /** The server's machine. */
  target: target().default('all'),
  nth: z.int().min(1).default(1),
  /** Only those count whose request line or statement has this text. */
  matching: z.string().min(1).optional(),
  when: z.enum(['before', 'within', 'after']).default('within'),
  how: z.enum(['reset', 'close', 'drop']).default('reset'),
});

function ordinalOf(nth: number): string {
  if (nth === 1) return 'next';
  const last = nth % 100 >= 11 && nth % 100 <= 13 ? 0 : nth % 10;
  return `${nth}${['th', 'st', 'nd', 'rd'][last] ?? 'th'}`;
}

export const trafficCut = defineFault({
  name: 'traffic-cut',
  group: 'network',
  needs: ['programs'],
  summary: 'a connection breaks before, within or after the n-th request, statement or response',
  schema,
  main: 'message',
  variants: MESSAGES,
  window: [1_000_000, 5_000_000],
  draw(draw, variant) {
    const message = MESSAGES.find((one) => one === variant) ?? 'response';
    return {
      message,
      target: 'all',
      // One request may take many statements.
      nth: draw.between('nth', 1, message === 'statement' || message === 'result' ? 20 : 4),
      when: draw.pick('when', ['before', 'within', 'within', 'after'] as const),
      how: draw.pick('how', ['reset', 'reset', 'close', 'drop'] as const),
    };
  },
  inject(world: ProgramFaultWorld, { target: word, ...cut }, draw) {
    const servers = word === 'all' ? world.members : resolve(world, word, draw);
    if (servers.length === 0) return null;

    const { message, nth, matching, when, how } = cut;
    const onCut: Parameters<typeof world.cutTraffic>[3] = world.postponed((struck) => {
      const { client, server, port, asked, arrived, length } = struck;
      const isAnswer = message === 'response' || message === 'result';
      const what =
        asked === ''
          ? `a ${message}`
          : `the ${message} ${isAnswer ? (message === 'result' ? 'of ' : 'to ') : ''}${asked}`;
      const size = when === 'within' ? `, after ${arrived} of ${length} bytes` : '';
      const text = msg`a connection from ${client} to ${server}:${port} ${ENDINGS[how]} ${when} ${what}${size}`;
      world.report('traffic-cut', text, [`traffic-cut:${message}`]);
    });
    const heal = world.cutTraffic(servers, cut, draw.uint32('position') / 0x1_0000_0000, onCut);
    const which = `the ${ordinalOf(nth)} ${message}${matching === undefined ? '' : ` with ${matching}`}`;
    return {
      ...described(msg`a connection will be cut ${when} ${which}`),
      heal,
      classes: [],
      isPending: true,
    };
  },
});
