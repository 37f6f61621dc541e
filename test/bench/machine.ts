/**
 * The cost of `defineMachine`: a counter beside the same counter as a class, through three real
 * members in this process, and the pauses of a large state.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createNode, defineMachine, type StateMachine } from 'seedraft';
import { connect } from 'seedraft/client';
import { z } from 'zod';
import { freePorts } from '../node/free-ports.ts';
import { median } from './rounds.ts';

const CALLERS = 64;

const counter = defineMachine({
  state: () => ({ total: 0 }),
  commands: {
    add: {
      input: z.int(),
      run(state, amount) {
        state.total += amount;
        return state.total;
      },
    },
  },
});

class Counter implements StateMachine {
  #total = 0;

  apply(command: unknown): number | null {
    if (!Array.isArray(command) || command[0] !== 'add') return null;
    if (!Number.isSafeInteger(command[1])) return null;
    this.#total += command[1] as number;
    return this.#total;
  }

  query(): number {
    return this.#total;
  }

  snapshot(): Iterator<unknown> {
    return [this.#total].values();
  }

  restore([total]: Iterable<unknown>): void {
    this.#total = total as number;
  }
}

async function startCluster(machine: () => StateMachine) {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-bench-'));
  const port = await freePorts(6);
  const members = [1, 2, 3].map((id) => ({
    id,
    address: `127.0.0.1:${port + id - 1}`,
    clientAddress: `127.0.0.1:${port + id + 2}`,
  }));
  const nodes = await Promise.all(
    members.map((member) => {
      const peers = members.filter((other) => other !== member);
      const data = path.join(folder, `n${member.id}`);
      return createNode({ ...member, peers, data, machine, log: () => {} });
    }),
  );

  const endpoints = members.map(({ clientAddress }) => clientAddress);
  const client = await connect({ endpoints, machine: counter });
  const stop = async (): Promise<void> => {
    await client.close();
    await Promise.all(nodes.map((node) => node.stop()));
    rmSync(folder, { recursive: true, force: true });
  };
  return { client, stop };
}

/** Calls per CPU second of members and client, while each caller waits for its answer. */
async function rateOf(call: () => Promise<unknown>, milliseconds: number): Promise<number> {
  let calls = 0;
  const began = performance.now();
  const used = process.cpuUsage();
  const caller = async (): Promise<void> => {
    for (; performance.now() - began < milliseconds; calls += 1) await call();
  };
  await Promise.all(Array.from({ length: CALLERS }, caller));
  const { user, system } = process.cpuUsage(used);
  return (1e6 * calls) / (user + system);
}

/** Commands per CPU second. Two rounds of each warm up. */
export async function benchCounters(rounds: number, milliseconds: number) {
  const [defined, plain] = await Promise.all([
    startCluster(counter),
    startCluster(() => new Counter()),
  ]);
  const rates = { definition: [] as number[], class: [] as number[] };
  try {
    for (let round = 0; round < rounds + 2; round += 1) {
      rates.definition.push(await rateOf(() => defined.client.commands.add(1), milliseconds));
      rates.class.push(await rateOf(() => plain.client.command(['add', 1]), milliseconds));
    }
  } finally {
    await Promise.all([defined.stop(), plain.stop()]);
  }
  const [definition, ofClass] = [median(rates.definition.slice(2)), median(rates.class.slice(2))];
  return { callers: CALLERS, definition, class: ofClass, ratio: definition / ofClass };
}

/** The ms for which a member does nothing else, with a Map of this many small records. */
export function benchPauses(records: number, rounds: number) {
  const bookingOf = (at: number) =>
    [`booking-${at}`, { guest: `guest number ${at}`, seat: at, isPaid: at % 2 === 0 }] as const;
  const machine = defineMachine({
    state: () => ({ bookings: new Map(Array.from({ length: records }, (_, at) => bookingOf(at))) }),
    commands: { touch: () => null },
  })();

  const pauseOf = (work: () => unknown): number => {
    const times = Array.from({ length: rounds }, (_, index) => {
      // A digest is kept until the next command.
      machine.apply(['touch'], { time: index });
      const began = performance.now();
      work();
      return performance.now() - began;
    });
    return median(times);
  };
  const snapshot = pauseOf(() => machine.snapshot().next());
  const status = pauseOf(() => machine.digest());
  const comparison = pauseOf(() => machine.definedMachine.digestOfState());
  const measurement = pauseOf(() => {
    machine.definedMachine.measure();
    machine.size();
  });
  return { records, bytes: machine.size(), snapshot, status, comparison, measurement };
}
