/**
 * Records the random values that a workload draws for one operation. Shrinking replays these values
 * after it has removed earlier operations, which may have changed the client's state.
 */
import type { UserDraw } from '../../../../sim/src/index.ts';

export interface RecordedDraw extends Pick<UserDraw, 'id' | 'client'> {
  readonly integers: number[];
  readonly chances: boolean[];
  readonly positions: number[];
  readonly names: string[];
  readonly keys: string[];
}

/** Returns a wrapper of `draw` that records each value, and the record that it fills. */
export function recording(draw: UserDraw): [UserDraw, RecordedDraw] {
  const { id, client } = draw;
  const record: RecordedDraw = {
    id,
    client,
    integers: [],
    chances: [],
    positions: [],
    names: [],
    keys: [],
  };
  const noted = <Kind, T extends Kind>(list: Kind[], value: T): T => {
    list.push(value);
    return value;
  };
  const recorder: UserDraw = {
    id,
    client,
    integer: (lowest, highest) => noted(record.integers, draw.integer(lowest, highest)),
    chance: (probability) => noted(record.chances, draw.chance(probability)),
    pick: (from) => from[noted(record.positions, draw.pick(Array.from(from, (_, at) => at)))]!,
    weighted: (weights) => noted(record.names, draw.weighted(weights)),
    key: () => noted(record.keys, draw.key()),
  };
  return [recorder, record];
}

/** Replays recorded random values. If one is missing or no longer valid, `spare` supplies it. */
export function repeating(record: RecordedDraw, spare: UserDraw): UserDraw {
  const [integers, positions] = [[...record.integers], [...record.positions]];
  const [chances, names, keys] = [[...record.chances], [...record.names], [...record.keys]];
  return {
    id: record.id,
    client: record.client,
    integer(lowest, highest) {
      const value = integers.shift() ?? NaN;
      return value >= lowest && value <= highest ? value : spare.integer(lowest, highest);
    },
    chance(probability) {
      const value = chances.shift() ?? spare.chance(probability);
      return probability >= 1 || (probability > 0 && value);
    },
    pick(from) {
      const at = positions.shift() ?? Infinity;
      return at < from.length ? from[at]! : spare.pick(from);
    },
    weighted(weights) {
      const name = names.shift() as keyof typeof weights;
      return weights[name] > 0 ? name : spare.weighted(weights);
    },
    key: () => keys.shift() ?? spare.key(),
  };
}
