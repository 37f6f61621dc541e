/** Lets the simulator read every entry of a run, including the raise to a future level. */
import type { Entry } from '../../../packages/core/src/index.ts';
import { decodeEnvelope } from '../../../packages/replica/src/index.ts';
import { FUTURE_LEVEL } from './settings.ts';

export function readEnvelope(entry: Entry): ReturnType<typeof decodeEnvelope> {
  return decodeEnvelope(entry, FUTURE_LEVEL);
}
