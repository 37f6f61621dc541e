/**
 * What a machine's file reads from its host while it loads. Each member loads it at another time
 * and place. That is a warning, unless two such loads behave differently.
 */
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import {
  acceptedInput,
  callerOf,
  current,
  type Directories,
  defineScenario,
  expandSeed,
  HOST_ADVICE,
  HOSTS,
  type Host,
  type HostUse,
  isFromNode,
  keepingOpen,
  Randomness,
  scenarioToPlan,
  setHostTraps,
  snapshotOf,
  TEMPORAL_CLOCKS,
  type UserSystem,
  WorkloadDraw,
} from '../../../../sim/src/index.ts';
import { encode } from '../../../codec/src/index.ts';
import type { StateMachine } from '../../../replica/src/index.ts';
import { userPositionOf } from '../../../support/src/index.ts';
import { BuiltIns } from '../machine/checks/built-ins.ts';
import { inOwnTask } from '../machine/checks/promises.ts';
import { within } from '../testing/within.ts';

export interface Read {
  readonly kind: Exclude<HostUse['kind'], 'epoch' | 'blocking'>;
  /** Such as `machine.ts:3:15 uses Date.now()`. */
  readonly text: string;
}

/** These have no result that could differ. */
const SCHEDULING = /^(timers\.)?(set|queue)/;

/** Runs `load` as on `host`, and adds to `reads` what the user's code takes from it. */
export async function loadOn<T>(host: Host, reads: Read[], load: () => Promise<T>): Promise<T> {
  const removeTraps = setHostTraps();
  const counts = new Map<string, number>();
  current.host = host;
  current.listener = (use) => {
    const { kind, called } = use;
    // A stack is costly, and a loop may fill a table. `new URL` mostly finds a neighbouring file.
    counts.set(called, (counts.get(called) ?? 0) + 1);
    if (
      kind === 'epoch' ||
      kind === 'blocking' ||
      counts.get(called)! > 20 ||
      SCHEDULING.test(called) ||
      called.includes('URL')
    )
      return;

    const caller = callerOf(use);
    const position = isFromNode(caller) ? undefined : userPositionOf(caller);
    const text = `${position} uses ${called}`;
    if (position !== undefined && !reads.some((read) => read.text.startsWith(`${position} `)))
      reads.push({ kind, text });
  };
  try {
    return await load();
  } finally {
    current.host = null;
    current.listener = null;
    removeTraps();
  }
}

export function warningOf({ kind, text }: Read): string {
  const advice =
    kind === 'ambient'
      ? 'which differs between members and restarts. No state or result may depend on it'
      : HOST_ADVICE[kind];
  return `${text} while the file loads, ${advice}`;
}

/** Changes every field of a date. */
const LATER = Date.UTC(1971, 1, 5, 5, 7, 11, 13);

/** Runs `load` with another clock and host name. */
async function elsewhere<T>(load: () => Promise<T>): Promise<T> {
  const [RealDate, { hostname }] = [Date, os];
  const now = (): number => RealDate.now() + LATER;
  globalThis.Date = new Proxy(RealDate, {
    construct: (_, given) => Reflect.construct(RealDate, given.length > 0 ? given : [now()]),
    get: (_, key) => (key === 'now' ? now : Reflect.get(RealDate, key)),
  });
  const { Now } = Reflect.get(globalThis, 'Temporal') as { Now: Record<string, unknown> };
  const realClocks = Object.fromEntries(TEMPORAL_CLOCKS.map(([name]) => [name, Now[name]]));
  // The traps of the host supply the time zone.
  for (const [name, read] of TEMPORAL_CLOCKS) Now[name] = (zone: unknown) => read(now(), zone);
  os.hostname = () => `other-${hostname()}`;
  syncBuiltinESMExports();
  try {
    return await load();
  } finally {
    globalThis.Date = RealDate;
    Object.assign(Now, realClocks);
    os.hostname = hostname;
    syncBuiltinESMExports();
  }
}

const COMPARING_MS = 60_000;

type Load = (instance: string, host: Host) => Promise<UserSystem>;

/** Loads the file twice more. Returns what is wrong if the two machines differ, or else null. */
export async function loadsDiffer(reads: readonly Read[], load: Load): Promise<string | null> {
  const varied = reads.filter(({ kind }) => kind !== 'environment' && kind !== 'engine');
  if (varied.length === 0) return null;

  const one = await load('here', HOSTS[0]);
  const other = await elsewhere(() => load('elsewhere', HOSTS[1]));
  const compared = await inOwnTask(() =>
    keepingOpen((directories) =>
      within(COMPARING_MS, () => ({ differs: whereLoadsDiffer(one, other, directories) })),
    ),
  );
  if (compared === null)
    return `two loads of the file could not be compared within ${COMPARING_MS / 1000} s. Look for an endless loop in a handler`;
  const where = compared.differs;
  if (where === null) return null;
  return (
    `${varied.map(({ text }) => text).join(', ')} while the file loads, so members would differ: ` +
    `loaded at another time and place, the machine ${where}. ` +
    'Let the caller send such values in an input, and keep them in the state'
  );
}

const OPERATIONS = 300;

function whereLoadsDiffer(
  user: UserSystem,
  other: UserSystem,
  directories: Directories,
): string | null {
  const builtIns = new BuiltIns();
  const differ = (read: (machine: StateMachine) => unknown, machines: StateMachine[]): boolean => {
    const [here, there] = machines.map((machine) => {
      try {
        return encode(read(machine) ?? null);
      } finally {
        builtIns.restore();
      }
    });
    return Buffer.compare(here!, there!) !== 0;
  };

  try {
    const machines = [user, other].map((system) => directories.open(system.machine()));
    if (differ(snapshotOf, machines)) return 'begins with another state';

    const { workload } = scenarioToPlan(defineScenario({ name: 'loads' }), '1');
    const draw = new WorkloadDraw(
      new Randomness(expandSeed('1')).stream('client.own', 0),
      0,
      workload,
    );
    const client = user.workload(0);
    for (draw.id = 1; draw.id <= OPERATIONS; draw.id += 1) {
      const {
        f,
        command,
        query,
        input = command ?? query,
        output = (same: unknown) => same,
      } = client.next(draw);
      const context = { index: draw.id, time: 50 * draw.id, sessionId: 1 };
      let answer: unknown;
      const perform = (machine: StateMachine): unknown => {
        machine.onTime?.(context.time, context.index);
        answer =
          command === undefined
            ? machine.query(acceptedInput(machine, 'query', query), context)
            : machine.apply(acceptedInput(machine, 'command', structuredClone(command)), context);
        return answer;
      };
      if (differ(perform, machines)) return `gives another result for ${f}`;
      if (differ(snapshotOf, machines)) return `has another state after ${f}`;
      client.learn?.({ f, input }, output(answer));
    }
  } catch {
    // The runs report what a machine or a workload throws.
  }
  return null;
}
