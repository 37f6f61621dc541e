/** Compares a replay with its run folder. */
import type { Protocol, RunOptions, RunResult } from '../../../../sim/src/index.ts';
import { describeEvent } from '../../../../sim/src/index.ts';
import { sanitizeLine } from '../../../support/src/index.ts';
import type { RunFolder } from './read.ts';
import { CHOICE_BYTES, choiceBytes } from './record.ts';

export interface Agreement {
  readonly agrees: boolean;
  readonly message: string;
}

/** `isChanged` is true if the user's code is not the recorded one. */
export function agreementOf(
  { choices, record, plan }: RunFolder,
  result: RunResult,
  { own, isChanged }: { readonly own: RunOptions['own']; readonly isChanged: boolean },
): Agreement {
  const now = choiceBytes(result.choices);
  const shorter = Math.min(choices.length, now.length);
  let same = 0;
  while (same < shorter && choices[same] === now[same]) same += 1;
  if (same < Math.max(choices.length, now.length)) {
    // Events are numbered from 0, as in a trace.
    const event = Math.floor(same / CHOICE_BYTES);
    const message = `event #${event} differs from the recorded one (recorded ${record.events} events, now ${result.events})`;
    if (plan.workload.kind !== 'protocol') return { agrees: false, message };
    const [was, is] = [choices, now].map((bytes) =>
      describeEvent(own as Protocol, plan, wordsOf(bytes), event),
    );
    return { agrees: false, message: sanitizeLine(`${message}. Recorded: ${was}. Now: ${is}`) };
  }

  const equal = `all ${result.events} events are the same`;
  if (result.hash !== record.hash && !isChanged)
    return {
      agrees: false,
      message: `${equal}, but the hash is ${result.hash}, recorded ${record.hash}`,
    };
  if (result.verdict !== record.verdict || result.rule !== record.rule)
    return {
      agrees: false,
      message: `${equal}, but the verdict is ${result.rule ?? result.verdict}, recorded ${record.rule ?? record.verdict}`,
    };
  if (result.hash !== record.hash)
    return {
      agrees: true,
      message: `${equal}, but state() of the changed code returns something else`,
    };
  return { agrees: true, message: `hash ${result.hash} agrees over all ${result.events} events` };
}

function wordsOf({ buffer, byteOffset, length }: Uint8Array): Int32Array {
  const view = new DataView(buffer, byteOffset, length);
  return Int32Array.from({ length: length / 4 }, (_, at) => view.getInt32(4 * at, true));
}
