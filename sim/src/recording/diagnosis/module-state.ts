/** Finds out whether the instances of a class share a variable, by running two side by side. */
import type { StateMachine } from '../../../../packages/replica/src/index.ts';
import { Replay } from '../../machine/replay.ts';
import { acceptedInput } from '../../machine/system.ts';
import { withoutAmbient } from '../../time/ambient.ts';
import { isSame } from '../../values/compare.ts';
import { copyOf } from '../../values/copy.ts';
import type { Evidence, Findings } from './evidence.ts';
import { PLAIN_INSPECTOR } from './inspector.ts';
import { code, entryText } from './text.ts';

/** Each costs two snapshots. */
const MAX_ENTRIES = 500;

/** Finds nothing unless two new instances differ after the same entries. */
export function moduleState({ machines, recording, inspector, create }: Evidence): Findings {
  if (create === null) return {};
  const { entries } = machines;
  const query = recording.operations.findLast(({ readOnly }) => readOnly)?.input;
  const differing = (): string | null => {
    const replays = [new Replay(create()), new Replay(create())];
    for (let index = 1; index <= MAX_ENTRIES && entries.has(index); index += 1) {
      const entry = entries.get(index)!;
      const [one, other] = replays.map((replay) => [
        copyOf(replay.apply(entry)),
        PLAIN_INSPECTOR.dump(replay.machine).get(''),
        answerTo(query, replay.machine),
      ]);
      if (!isSame(one, other)) return entryText(entry, inspector);
    }
    return null;
  };

  try {
    const entry = withoutAmbient(differing, true);
    if (entry === null) return {};
    const likelyCause = `Likely cause: module state, a variable outside of the machine, which members do not share and no snapshot holds. Two new machines that applied the same commands differed after ${entry}. Make the variable a field of the class, and add it to ${code('snapshot()')}.`;
    return { kind: 'module state', likelyCause };
  } catch {
    // The machine throws, which is the failure or hides it.
    return {};
  }
}

/** The input for a model need not be a valid query. */
function answerTo(query: unknown, machine: StateMachine): unknown {
  try {
    if (query === undefined) return null;
    return copyOf(machine.query(acceptedInput(machine, 'query', query), { index: 0, time: 0 }));
  } catch {
    return null;
  }
}
