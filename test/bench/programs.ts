/**
 * Whole members with their clients on simulated machines: simulated seconds and events for each
 * second of CPU.
 */
import { defineConfig } from 'seedraft/programs';
import members from '../../packages/chaos/src/members/config.ts';
import { membersWith } from '../mutants/members.ts';
import { ROOT } from '../mutants/root.ts';

export interface ProgramsResults {
  readonly simulatedSecondsPerSecond: number;
  readonly eventsPerSecond: number;
  readonly operations: number;
}

/** Rounds that do not count, as a campaign gets faster in its first seeds. */
const WARM_UP = 8;

export async function benchPrograms(rounds: number): Promise<ProgramsResults> {
  const { store } = members.programs;
  if (store?.kind !== 'cluster') throw new Error('members are no cluster');
  // Heartbeats as they are by default.
  const settings = { 'log-format': 'text' };
  const config = defineConfig({
    programs: { store: { ...store, settings } },
    client: members.client!,
  });
  const play = await membersWith(null, `${ROOT}/packages/chaos/src/members/client.ts`);
  const workload = { clients: 3, rate: 60, for: '20s' } as const;
  let [cpu, seconds, events, operations] = [0, 0, 0, 0];
  for (let round = 0; round < WARM_UP + rounds; round += 1) {
    const began = process.cpuUsage();
    const { result, system } = await play({ name: 'bench', workload }, round, config);
    const { user, system: kernel } = process.cpuUsage(began);
    if (result.verdict !== 'pass') throw new Error(`${result.rule}: ${result.sentence}`);
    if (round < WARM_UP) continue;
    cpu += (user + kernel) / 1e6;
    seconds += system.world.now / 1e6;
    events += result.events;
    operations += result.operations.acknowledged;
  }
  return {
    simulatedSecondsPerSecond: seconds / cpu,
    eventsPerSecond: events / cpu,
    operations: operations / rounds,
  };
}
