import * as fc from 'fast-check';
import { expect } from 'vitest';
import { sortForTurn } from '../../sim/src/engine/turn.ts';
import { EventKind } from '../../sim/src/time/choices.ts';
import { property } from '../tools/property.ts';

const { Persisted, RowsRead, Deliver, PeerDown, ClientRequest, Operator, Tick } = EventKind;
const ORDER = [[Persisted, RowsRead], [Deliver, PeerDown], [ClientRequest, Operator], [Tick]];

property([fc.array(fc.constantFrom(...ORDER.flat()))])(
  'a turn takes completions, messages, requests and the tick, each in order of arrival',
  (kinds) => {
    const inputs = kinds.map((kind, ordinal) => ({ kind, a: 0, ordinal, item: null }));
    const expected = ORDER.flatMap((rank) => inputs.filter(({ kind }) => rank.includes(kind)));
    sortForTurn(inputs);
    expect(inputs).toEqual(expected);
  },
);
