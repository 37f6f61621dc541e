/** Data types whose states remember the order of writes, and a server for any of them. */
import { defineModel, kv, queue } from 'seedraft/check';
import { defineProtocol } from '../../../sim/src/index.ts';

export function applied(values, f, { key, value }) {
  if (f === 'get') return values[key] ?? null;
  values[key] = (f === 'append' ? (values[key] ?? '') : '') + value;
  return null;
}

export const kvWorkload = (ofWrites) => () => ({
  next(draw) {
    const key = draw.pick(['a', 'b']);
    if (draw.chance(0.4)) return { f: 'get', input: { key }, readOnly: true };
    return { f: draw.pick(['put', 'append']), input: { key, value: `${draw.id};` }, ...ofWrites };
  },
});

const mix = (write, other) => () => ({
  next: (draw) => (draw.chance(0.55) ? { f: write, input: draw.id } : other),
});

const log = (outputOf, read) => ({
  workload: mix('add', { f: 'read', readOnly: true }),
  model: defineModel({
    name: 'log',
    initial: [],
    operations: {
      add: { apply: (all, one) => ({ state: [...all, one], output: outputOf(all) }) },
      read: { readOnly: true, apply: (all) => ({ state: all, output: read(all) }) },
    },
  }),
});

export const DATA_TYPES = {
  store: { model: kv(), workload: kvWorkload() },
  queue: { model: queue(), workload: mix('enqueue', { f: 'dequeue' }) },
  log: log(
    () => null,
    (all) => all,
  ),
  'log with offsets': log(
    (all) => all.length,
    (all) => all.slice(-3),
  ),
};

/** It answers once its state is durable, unless it is hasty. */
export const oneServer = ({ model, workload }, isHasty = false) =>
  defineProtocol({
    name: 'one server',
    members: 1,
    messages: [],
    member({ records }) {
      const states = new Map(records);
      return {
        state: () => 0,
        step({ type, request, tag }) {
          if (type !== 'Request') return { replies: tag ?? [] };
          const key = model.partition?.(request) ?? 'all';
          const before = states.get(key) ?? model.initial();
          const replies = [{ request: request.id, output: model.expects(before, request) }];
          states.set(key, model.step(before, request));
          const persist = { records: { [key]: states.get(key) } };
          return isHasty ? { persist, replies } : { persist: { ...persist, tag: replies } };
        },
      };
    },
    workload,
    model,
  });
