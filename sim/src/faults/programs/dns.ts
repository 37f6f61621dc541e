/** Lookups of a machine's name are slow, or fail. Addresses and open connections keep working. */
import { z } from 'zod';
import { described, type Injected } from '../../engine/fault.ts';
import type { Draw } from '../../time/random.ts';
import { duration } from '../../time/units.ts';
import { msg } from '../../violations/text.ts';
import { defineFault, together } from '../define.ts';
import { names, resolve, target } from '../target.ts';
import type { DnsFault, ProgramFaultWorld } from './world.ts';

const CODES = ['EAI_AGAIN', 'ENOTFOUND'] as const;
const TARGETS = ['all', 'random'];
const WINDOW = [500_000, 4_000_000] as const;

export const dnsSlow = defineFault({
  name: 'dns-slow',
  group: 'network',
  needs: ['programs'],
  summary: "lookups of a program's name take longer",
  schema: z.strictObject({ target: target().default('all'), delay: duration().default(1_000_000) }),
  main: 'target',
  window: WINDOW,
  draw: (draw) => ({
    target: draw.pick('target', TARGETS),
    // A resolver repeats a lost query after 5 s.
    delay: draw.pick('delay', [50_000, 500_000, 2_000_000, 5_000_000]),
  }),
  inject: (world: ProgramFaultWorld, { target: word, delay }, draw) =>
    disturb(world, word, draw, { delay }, `take ${delay / 1000} ms`),
});

export const dnsFailure = defineFault({
  name: 'dns-failure',
  group: 'network',
  needs: ['programs'],
  summary: "lookups of a program's name fail",
  schema: z.strictObject({
    target: target().default('all'),
    code: z.enum(CODES).default('EAI_AGAIN'),
  }),
  main: 'target',
  window: WINDOW,
  draw: (draw) => ({ target: draw.pick('target', TARGETS), code: draw.pick('code', CODES) }),
  inject: (world: ProgramFaultWorld, { target: word, code }, draw) =>
    disturb(world, word, draw, { code }, `fail with ${code}`),
});

function disturb(
  world: ProgramFaultWorld,
  word: string,
  draw: Draw,
  fault: DnsFault,
  effect: string,
): Injected | null {
  const struck = resolve(world, word, draw);
  if (struck.length === 0) return null;
  return {
    ...described(msg`DNS lookups of ${names(struck)} ${effect}`),
    heal: together(struck.map(({ id }) => world.disturbDns(id, fault))),
  };
}
