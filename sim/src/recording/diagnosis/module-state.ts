/** Finds out whether the instances of a class share a variable, by running two side by side. */
import type { StateMachine } from '../../../../packages/replica/src/index.ts';
import { Replay } from '../../machine/replay.ts';
import { acceptedInput } from '../../machine/system.ts';
import { withoutAmbient } from '../../time/ambient.ts';
import { isSame } from '../../values/compare.ts';
import { copyOf, countValues } from '../../values/copy.ts';
import type { Evidence, Findings } from './evidence.ts';
import { PLAIN_INSPECTOR } from './inspector.ts';
import { code, entryText } from './text.ts';

const MAX_ENTRIES = 500;
/** Answers are compared after every entry, and snapshots after one for each so many of their values. */
const VALUES_PER_ENTRY = 100;

/** Finds nothing unless two new instances differ after the same entries. */
export function moduleState({ machines, recording, inspector, create }: Evidence): Findings {
  if (create === null) return {};
  const { entries } = machines;
  const query = recording.operations.findLast(({ readOnly }) => readOnly)?.input;
  const differing = (): string | null => {
    const replays = [new Replay(create()), new Replay(create())];
    let dueIndex = 1;
    for (let index = 1; index <= MAX_ENTRIES && entries.has(index); index += 1) {
      const entry = entries.get(index)!;
      const isDue = index >= dueIndex || index === MAX_ENTRIES || !entries.has(index + 1);
      const [one, other] = replays.map((replay) => ({
        result: copyOf(replay.apply(entry)),
        snapshot: isDue ? PLAIN_INSPECTOR.dump(replay.machine).get('') : null,
        answer: answerTo(query, replay.machine),
      }));
      if (isDue) dueIndex = index + countValues(one!.snapshot) / VALUES_PER_ENTRY;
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
