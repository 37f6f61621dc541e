/** Lookups of a machine's name are slow, or fail. Addresses and open connections keep working. */
import { z } from 'zod';
import { described } from '../../engine/fault.ts';
import { duration } from '../../time/units.ts';
import { msg } from '../../violations/text.ts';
import { membersFault, together } from '../define.ts';
import { names } from '../target.ts';
import type { ProgramFaultWorld } from './world.ts';

const CODES = ['EAI_AGAIN', 'ENOTFOUND'] as const;
const OF_LOOKUPS = {
  group: 'network',
  needs: ['programs'],
  window: [500_000, 4_000_000],
  defaultTarget: 'all',
  targets: ['all', 'random'],
} as const;

export const dnsSlow = membersFault({
  name: 'dns-slow',
  ...OF_LOOKUPS,
  summary: "lookups of a program's name take longer",
  parameters: { delay: duration().default(1_000_000) },
  // A resolver repeats a lost query after 5 s.
  draw: (draw) => ({ delay: draw.pick('delay', [50_000, 500_000, 2_000_000, 5_000_000]) }),
  hit: (world: ProgramFaultWorld, struck, { delay }) => ({
    ...described(msg`DNS lookups of ${names(struck)} take ${delay / 1000} ms`),
    heal: together(struck.map(({ id }) => world.disturbDns(id, { delay }))),
  }),
});

export const dnsFailure = membersFault({
  name: 'dns-failure',
  ...OF_LOOKUPS,
  summary: "lookups of a program's name fail",
  parameters: { code: z.enum(CODES).default('EAI_AGAIN') },
  draw: (draw) => ({ code: draw.pick('code', CODES) }),
  hit: (world: ProgramFaultWorld, struck, { code }) => ({
    ...described(msg`DNS lookups of ${names(struck)} fail with ${code}`),
    heal: together(struck.map(({ id }) => world.disturbDns(id, { code }))),
  }),
});
