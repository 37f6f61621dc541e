/**
 * What a member adds to a machine of `defineMachine`. The replica attributes only errors of `apply`
 * to the state machine, and this one also throws in a timer, in `migrate`, or for a state that
 * cannot be stored. And a command can add any amount to its state, which the process's memory shows
 * sooner than the machine's own estimate.
 */

import { getHeapStatistics } from 'node:v8';
import { messageOf } from '../../../codec/src/index.ts';
import { MemberStopped, SnapshotRefused, type StateMachine } from '../../../replica/src/index.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Problems } from '../runtime/problems.ts';
import type { CodeTracer } from '../runtime/user-code.ts';
import type { Settings } from '../settings/options.ts';

type Defined = Required<StateMachine>;

interface Context {
  readonly machine: StateMachine;
  readonly settings: Settings;
  readonly problems: Problems;
  readonly log: EventLog;
}

export function servedMachine(
  { machine, settings, problems, log }: Context,
  around: CodeTracer['around'] = (_, run) => run(),
): StateMachine {
  if (machine.definedMachine === undefined) return machine;
  const defined = machine as Defined;
  const growth = new GrowthWatch(defined, settings.maxStateBytes, settings.maxHeapBytes);
  const definition = defined.definedMachine;
  const inCommand = <T>(command: unknown, run: () => T): T =>
    around({ kind: 'command', name: operationName(command) }, run);

  function snapshot(): Iterator<unknown> {
    try {
      const chunks = defined.snapshot();
      problems.clear('STATE_UNSTORABLE', '');
      return chunks;
    } catch (thrown) {
      problems.raise('STATE_UNSTORABLE', '', UNSTORABLE);
      log({ type: 'MachineFailed', sentence: `No snapshot can be taken: ${messageOf(thrown)}.` });
      throw new SnapshotRefused(messageOf(thrown));
    }
  }

  return {
    machineInfo: defined.machineInfo,
    definedMachine: {
      ...definition,
      validate: (command, whoLacks) =>
        inCommand(command, () => definition.validate(command, whoLacks)),
      apply: (command, context, validation) =>
        inCommand(command, () => definition.apply(command, context, validation)),
    },
    apply: (command, context) => defined.apply(command, context),
    query: (query, context) =>
      around({ kind: 'query', name: operationName(query) }, () => defined.query(query, context)),
    nextDeadline: () => defined.nextDeadline(),
    neverGrows: (command) => defined.neverGrows(command),
    digest: () => defined.digest(),
    heapBytes: () => defined.heapBytes(),
    heapBytesOfChunk: (chunk) => defined.heapBytesOfChunk(chunk),
    size: () => growth.size(),
    // Called for every entry.
    onTime: (time, index) => {
      growth.hasChanged = true;
      blame(`A timer threw at entry ${index}`, () =>
        around({ kind: 'timer', name: '' }, () => defined.onTime(time, index)),
      );
    },
    snapshot,
    restore: (chunks) => blame('The snapshot cannot be opened', () => defined.restore(chunks)),
  };
}

/** The error names keys of the state, and problems are shown to anyone. */
export const UNSTORABLE =
  "The state holds a value that cannot be stored, so no snapshot or backup can be taken, and the log grows until it is full (64 MiB), which stops all writes. Run `npx seedraft snapshot`, so that the member logs which value it is. Then remove that value with one of your state machine's commands.";

const operationName = (request: unknown): string =>
  Array.isArray(request) && typeof request[0] === 'string' ? request[0] : '';

function blame(what: string, action: () => void): void {
  try {
    action();
  } catch (thrown) {
    if (thrown instanceof MemberStopped) throw thrown;
    const remedy =
      (thrown as Error | null)?.name === 'AmbiguousReferences'
        ? 'The'
        : 'Correct the state machine, then restart; the';
    const message = `${what}: ${messageOf(thrown)}. ${remedy} data is unchanged.`;
    throw new MemberStopped('MACHINE_ERROR', message, { cause: thrown });
  }
}

/** Garbage counts as growth, so this bounds the measurements near a limit. */
const MIN_GROWTH_SHARE = 1 / 4;

/** Has the state measured once the process has allocated half of what the limits leave. */
class GrowthWatch {
  hasChanged = false;
  readonly #machine: Defined;
  readonly #maxBytes: number;
  readonly #maxHeapBytes: number;
  /** The lowest use of memory since the last measurement. */
  #lowest = usedMemory();

  constructor(machine: Defined, maxBytes: number, maxHeapBytes: number) {
    this.#machine = machine;
    this.#maxBytes = maxBytes;
    this.#maxHeapBytes = maxHeapBytes;
  }

  size(): number {
    const machine = this.#machine;
    if (!this.hasChanged) return machine.size();
    this.hasChanged = false;

    const used = usedMemory();
    const heapBytes = machine.heapBytes();
    const left = Math.min(this.#maxBytes - machine.size(), this.#maxHeapBytes - heapBytes);
    const hasGrown = used - this.#lowest > Math.max(left / 2, MIN_GROWTH_SHARE * heapBytes);
    if (hasGrown) machine.definedMachine.measure();
    const size = machine.size();
    this.#lowest = hasGrown ? usedMemory() : Math.min(this.#lowest, used);
    return size;
  }
}

function usedMemory(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}
