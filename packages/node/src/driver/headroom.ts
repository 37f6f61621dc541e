/** A full disk refuses even deletions, so a leader stops the growth of the state shortly before. */
import { knowsDeletions, type StateMachine } from '../../../replica/src/index.ts';
import { measureVolume, RESERVE_BYTES } from '../../../store/src/level/index.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { NodeOptions } from '../settings/options.ts';

/** This is room for the entries of deletions, and for the compaction that frees their space. */
const HEADROOM_BYTES = 192 << 20;
const MAX_SHARE_OF_VOLUME = 1 / 4;
const MEASURE_EVERY_MS = 50;

/** Returns a function that tells whether the volume is nearly full. It is cheap to call. */
export function watchHeadroom(
  options: NodeOptions,
  machine: StateMachine,
  clock: HostClock,
): () => boolean {
  if (
    options.maxStateBytes !== undefined ||
    options.storage !== undefined ||
    !machine ||
    !knowsDeletions(machine)
  )
    return () => false;
  let last = { at: -Infinity, result: false };
  return () => {
    const at = clock.now();
    if (at - last.at >= MEASURE_EVERY_MS) last = { at, result: isNearlyFull(options.directory) };
    return last.result;
  };
}

/** The store itself reports a volume that is full or cannot be read. */
function isNearlyFull(directory: string): boolean {
  try {
    const volume = measureVolume(directory);
    const [size, free] = [volume.size - RESERVE_BYTES, volume.free - RESERVE_BYTES];
    return free >= 0 && free < Math.min(HEADROOM_BYTES, MAX_SHARE_OF_VOLUME * size);
  } catch {
    return false;
  }
}
