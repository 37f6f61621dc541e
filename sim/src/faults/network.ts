/**
 * Worse network conditions for a while: some settings change on one link or on all, in addition to
 * those of the plan. Must stay recoverable: only messages are lost, which Raft repeats; changed and
 * truncated frames must fail their checksum, and count as lost. Healing removes the override.
 */

import { z } from 'zod';
import { described } from '../engine/fault.ts';
import type { NetworkKnobs } from '../plan/plan.ts';
import type { Draw } from '../time/random.ts';
import { range } from '../time/range.ts';
import { bandwidth, duration, formatBandwidth, ratio } from '../time/units.ts';
import type { Part } from '../violations/text.ts';
import { msg } from '../violations/text.ts';
import { defineFault } from './define.ts';
import { resolveOne, target } from './target.ts';

/** A latency distribution, in the form used by scenario files and faults. */
export const latencySchema = z.union([
  /** Constant latency. */
  duration().transform((fixed) => ({
    distribution: 'uniform' as const,
    minimum: fixed,
    mean: fixed,
  })),
  range().transform(([minimum, most]) => ({
    distribution: 'uniform' as const,
    minimum,
    mean: Math.round((minimum + most) / 2),
  })),
  z.strictObject({
    distribution: z.enum(['uniform', 'exponential', 'bimodal']).default('uniform'),
    minimum: duration(),
    mean: duration(),
  }),
]);

/** All settings of a link. Asymmetry belongs to the plan alone, since it differs between links. */
export const knobFields = {
  latency: latencySchema.optional(),
  drop: ratio().optional(),
  duplicate: ratio().optional(),
  reorder: ratio().optional(),
  reorderWindow: duration().optional(),
  corrupt: ratio().optional(),
  truncate: ratio().optional(),
  capacity: z.int().min(1).max(10_000).optional(),
  bandwidth: bandwidth().optional(),
  queueBytes: z.int().min(1).optional(),
} as const;

const VARIANTS = [
  'latency',
  'drop',
  'duplicate',
  'reorder',
  'corrupt',
  'truncate',
  'capacity',
] as const;
type Variant = (typeof VARIANTS)[number];

/** TCP hides these from real processes. */
const OF_PACKETS = ['duplicate', 'reorder', 'reorderWindow', 'corrupt', 'truncate', 'capacity'];

const schema = z.strictObject({
  /** Both or neither: one direction of one link, or all links. */
  from: target().optional(),
  to: target().optional(),
  ...knobFields,
});
type FaultParameters = z.output<typeof schema>;

export const network = defineFault({
  name: 'network',
  group: 'network',
  needs: [],
  needsWith: Object.fromEntries(OF_PACKETS.map((knob) => [knob, ['simulation']])),
  summary: 'drop, duplicate, reorder, corrupt, truncate, delay or limit messages for a while',
  schema,
  variants: VARIANTS,
  window: [300_000, 4_000_000],
  draw(draw, variant = draw.pick('variant', VARIANTS)) {
    return drawKnob(draw, variant as Variant);
  },
  inject(world, parameters, draw) {
    const { from, to, ...given } = parameters;
    const knobs = definedKnobs(given);
    const changed = Object.keys(knobs);
    if (changed.length === 0) return null;

    let link: [number | null, number | null] = [null, null];
    let where: Part = 'every link';
    if (from !== undefined && to !== undefined) {
      const source = resolveOne(world, from, draw, 'from');
      const sink = resolveOne(world, to, draw, 'to');
      if (source === null || sink === null || source === sink) return null;
      link = [source.id, sink.id];
      where = msg`the link ${source}->${sink}`;
    }

    const changes = changed.map((knob) => describeKnob(knob, knobs)).join(', ');
    return {
      ...described(msg`the network changes on ${where}: ${changes}`),
      heal: world.tune(link[0], link[1], knobs),
      classes: changed.filter((knob) => knob !== 'reorderWindow').map((knob) => `network:${knob}`),
    };
  },
});

function drawKnob(draw: Draw, variant: Variant): FaultParameters {
  switch (variant) {
    case 'latency': {
      const mean = draw.pick('mean', [20_000, 50_000, 100_000, 200_000]);
      const distribution = draw.pick('distribution', [
        'uniform',
        'exponential',
        'bimodal',
      ] as const);
      return { latency: { distribution, minimum: Math.floor(mean / 10), mean } };
    }
    case 'reorder':
      return {
        reorder: draw.between('reorder', 50_000, 500_000),
        reorderWindow: draw.between('reorderWindow', 5_000, 1_000_000),
      };
    case 'corrupt':
    case 'truncate':
      return { [variant]: draw.between(variant, 1_000, 50_000) };
    case 'capacity':
      return { capacity: draw.between('capacity', 1, 8) };
    default:
      return { [variant]: draw.between(variant, 50_000, 500_000) };
  }
}

type Given = Omit<FaultParameters, 'from' | 'to'>;

function definedKnobs(given: Given): Partial<NetworkKnobs> {
  const knobs: Record<string, unknown> = {};
  // A fixed order, so that descriptions and classes do not depend on the order in the file.
  for (const knob of Object.keys(knobFields) as (keyof Given)[]) {
    if (given[knob] !== undefined) knobs[knob] = given[knob];
  }
  return knobs as Partial<NetworkKnobs>;
}

function describeKnob(knob: string, knobs: Partial<NetworkKnobs>): string {
  const value = knobs[knob as keyof NetworkKnobs];
  if (typeof value === 'object') {
    return `${knob} ${value.distribution} mean ${value.mean / 1000} ms`;
  }
  if (knob === 'reorderWindow') return `by up to ${Number(value) / 1000} ms`;
  if (knob === 'bandwidth') return `${knob} ${formatBandwidth(Number(value))}`;
  const isCount = knob === 'capacity' || knob === 'queueBytes';
  return isCount ? `${knob} ${value}` : `${knob} ${Number(value) / 10_000}%`;
}
