/** Shows the operations of a system as its author wrote them, and reads the state of a machine. */

import type { Entry } from '../../../../packages/core/src/index.ts';
import {
  BATCH,
  COMMAND,
  type StateMachine,
  unwrapped,
} from '../../../../packages/replica/src/index.ts';
import { type MachineView, snapshotOf } from '../../machine/system.ts';
import { readEnvelope } from '../../plan/envelope.ts';
import { markEntries } from '../../values/compare.ts';
import { copyOf } from '../../values/copy.ts';
import { callText, shown } from '../../values/show.ts';

/**
 * Copies of a machine's state, by the name that their paths begin with. A class has two: its
 * snapshot, and then `this`.
 */
export type StateDump = ReadonlyMap<string, unknown>;

export interface Inspector extends Omit<MachineView, 'state'> {
  /** Empty if the state cannot be read. */
  dump(machine: StateMachine): StateDump;
}

export const MAX_VALUE_LENGTH = 100;

/** For classes, protocols and programs. */
export const PLAIN_INSPECTOR: Inspector = {
  call: callText,
  result: (output) => shown(output, MAX_VALUE_LENGTH),
  request: (command) => `apply(${shown(command, MAX_VALUE_LENGTH)})`,
  answer: (answer) => shown(answer, MAX_VALUE_LENGTH),
  dump(machine) {
    const dump = dumpOf([
      ['', () => snapshotValueOf(machine)],
      // Public fields show what a snapshot leaves out.
      ['this', () => unwrapped(machine)],
    ]);
    markMaps(dump.get(''), dump.get('this'));
    return dump;
  },
};

/** A snapshot holds a Map as pairs: as its chunks, or under the name of the public field. */
function markMaps(snapshot: unknown, fields: unknown): void {
  const maps = Object.entries(fields ?? {}).filter(([, field]) => field instanceof Map);
  if (Array.isArray(snapshot) && typeof snapshot[0]?.[0] === 'string') markEntries(snapshot);
  for (const [name] of maps) markEntries((snapshot as Record<string, unknown> | null)?.[name]);
}

export function definitionInspector(view: MachineView): Inspector {
  return { ...view, dump: (machine) => dumpOf([['state', () => view.state(machine)]]) };
}

/** The store may keep its state on disk, so it is asked for the keys that `entries` mention. */
export function storeInspector(entries: () => readonly Entry[]): Inspector {
  const stateOf = (machine: StateMachine): object => {
    const state: Record<string, unknown> = {};
    for (const command of entries().flatMap(commandsOf)) {
      const [, namespace, key] = Array.isArray(command) ? command : [];
      if (typeof namespace !== 'string' || typeof key !== 'string') continue;
      const name = namespace === 'default' ? key : `${namespace}/${key}`;
      state[name] ??= machine.query(['get', namespace, key], { index: 0, time: 0 });
    }
    return state;
  };
  return {
    ...PLAIN_INSPECTOR,
    request: (command) => callText(String((command as unknown[] | null)?.[0]), command),
    dump: (machine) => dumpOf([['', () => stateOf(machine)]]),
  };
}

function dumpOf(sources: readonly (readonly [root: string, read: () => unknown])[]): StateDump {
  const dump = new Map<string, unknown>();
  for (const [root, read] of sources) {
    try {
      dump.set(root, copyOf(read()));
    } catch {
      // The machine is broken, which the run reports.
    }
  }
  return dump;
}

function snapshotValueOf(machine: StateMachine): unknown {
  const all = snapshotOf(machine);
  const isEntry = Array.isArray(all[0]) && typeof all[0][0] === 'string';
  return all.length === 1 && !isEntry ? all[0] : all;
}

/** Returns none for an entry without commands, or a damaged one. */
export function commandsOf(entry: Entry): readonly unknown[] {
  if (entry.kind !== 'command') return [];
  try {
    const { kind, body } = readEnvelope(entry);
    if (kind === BATCH) return body as unknown[];
    return kind === COMMAND ? [body] : [];
  } catch {
    return [];
  }
}
