/**
 * Messages to a member arrive a second time, much later. A copy comes just ahead of a new message
 * of its type, when the member is most likely to mistake it for the answer that it awaits. Other
 * copies come out of turn. Must stay recoverable: a network may delay and duplicate any message.
 */

import { z } from 'zod';
import type { SimulatedWorld } from '../engine/fault.ts';
import { described } from '../engine/fault.ts';
import type { HeldCopy } from '../engine/network.ts';
import { ratio } from '../time/units.ts';
import { msg } from '../violations/text.ts';
import { membersFault, together } from './define.ts';
import { names } from './target.ts';

/** The number of copies that are kept for each link and type. */
const KEPT = 4;
/** Copies get answers, which are copied in turn, so each type needs a bound. */
const MAX_COPIES = 150;
/** After this many messages, one copy of any link and type is delivered. */
const OUT_OF_TURN = [3, 10, 50, 500];

export const oldMessages = membersFault({
  name: 'old-messages',
  group: 'network',
  needs: ['protocol', 'types', 'peers'],
  summary: "a protocol's earlier messages arrive again, just ahead of new ones of their type",
  window: [2_000_000, 10_000_000],
  defaultTarget: 'all',
  targets: ['all', 'all', 'random'],
  parameters: {
    /** The share of the messages that an old one precedes. */
    share: ratio().default(500_000),
    types: z.array(z.string()).min(1).optional(),
  },
  draw: (draw) => ({ share: draw.pick('share', [100_000, 500_000, 900_000]) }),
  hit(world: SimulatedWorld, receivers, { share, types }, draw) {
    const kept = new Map<string, HeldCopy[]>();
    const takeOne = (copies: HeldCopy[]): HeldCopy | undefined =>
      copies.splice(draw.between('copy', 0, copies.length - 1), 1)[0];
    const repeated = new Map<string, number>();
    const deliver = (copies: HeldCopy[]): void => {
      const copy = takeOne(copies);
      if (copy === undefined) return;
      repeated.set(copy.type, (repeated.get(copy.type) ?? 0) + 1);
      copy.deliver();
    };
    const outOfTurn = draw.pick('out of turn', OUT_OF_TURN);
    let sent = 0;
    const onSend = (copy: HeldCopy): void => {
      const { from, to, type } = copy;
      sent += 1;
      if (sent % outOfTurn === 0 && kept.size > 0) deliver(draw.pick('link', [...kept.values()]));
      if (!receivers.some(({ id }) => id === to) || types?.includes(type) === false) return;
      if ((repeated.get(type) ?? 0) >= MAX_COPIES) return;
      const key = `${from} ${to} ${type}`;
      const copies = kept.get(key) ?? [];
      kept.set(key, copies);
      if (draw.chance('ahead', share)) deliver(copies);
      if (copies.push(copy) > KEPT) takeOne(copies);
    };
    const what = types?.join(' and ') ?? 'messages';
    return {
      ...described(msg`earlier ${what} to ${names(receivers)} arrive again`),
      heal: together(receivers.map(({ id }) => world.copyMessages(id, onSend))),
    };
  },
});
