/**
 * The last check of a run that has left out others: one more machine applies the whole log, and
 * must pass through the states that were noted on members.
 */

import type { Configuration, Entry, Index } from '../../../packages/core/src/index.ts';
import type { Digest, MemberView } from '../plan/observer.ts';
import { unhandledError } from '../properties/s22-bounds.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { Replay } from './replay.ts';
import type { SampledMachine } from './system.ts';

interface Sample {
  /** A member, or the name of whatever had the state. */
  readonly member: MemberView | string;
  readonly index: Index;
  readonly digest: Digest;
}

/** The name of the machine that applies the whole log, in messages. */
const REPLAY = 'a replay of the log';

export class FinalReplay {
  readonly #createMachine: () => SampledMachine;
  readonly #log: Entry[] = [];
  readonly #samples: Sample[] = [];

  constructor(createMachine: () => SampledMachine) {
    this.#createMachine = createMachine;
  }

  noteEntry(entry: Entry): void {
    if (entry.index === this.#log.length + 1) this.#log.push(entry);
  }

  noteState(sample: Sample): void {
    this.#samples.push(sample);
  }

  /** Throws a violation of S20 at the first state that the replay does not have. */
  check(bootstrap: Configuration): void {
    const replay = new Replay(blaming(REPLAY, this.#createMachine), bootstrap);
    for (const { member, index, digest } of this.#samples.sort((a, b) => a.index - b.index)) {
      const expected = blaming(REPLAY, () => {
        while (replay.index < index) replay.apply(this.#log[replay.index]!);
        return replay.machine.stateDigest();
      });
      if (expected.hi === digest.hi && expected.lo === digest.lo) continue;
      throw new Violation(
        'S20',
        msg`at index ${ref.index(index)} the state of ${member} differs from that of ${REPLAY}`,
      );
    }
  }
}

/** Reports whatever `action` throws as an error of the member with this name. */
export function blaming<T>(name: string, action: () => T): T {
  try {
    return action();
  } catch (thrown) {
    throw unhandledError(name, thrown);
  }
}
