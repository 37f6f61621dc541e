/**
 * `npm run bench:node -- --one-client`: where the time of one client's put goes, beside a bare loop
 * that does only the same network trips and fsyncs, and beside the other systems.
 */
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../../node/free-ports.ts';
import type { Command } from '../../tools/members/process.ts';
import { median } from '../rounds.ts';
import { type Cell, Cluster, type Contestant } from './cluster.ts';
import { MeasuredProcess } from './processes.ts';

const WARM_UP = { warmMs: 0, measureMs: 12_000, toLeader: true };
const ROUND = { warmMs: 200, measureMs: 2000, toLeader: true };

const script = (name: string, ...args: string[]): Command => ({
  file: process.execPath,
  args: [fileURLToPath(new URL(name, import.meta.url)), ...args],
});

const BARE: Contestant = {
  name: 'ours',
  operations: ['puts'],
  load: script('./bare-load.js'),
  connections: () => 1,
  async members(folder) {
    const first = await freePorts(3);
    const ports = [0, 1, 2].map((n) => `${first + n}`);
    return ports.map((port, n) => {
      const home = path.join(folder, port);
      const followers = n === 0 ? ports.slice(1) : [];
      const command = script('./bare-member.js', port, path.join(home, 'data'), ...followers);
      return new MeasuredProcess(`127.0.0.1:${port}`, command, home);
    });
  },
};

export async function oneClient(
  contestants: readonly Contestant[],
  folder: string,
  rounds: number,
): Promise<void> {
  const measured: { label: string; cluster: Cluster; cells: Cell[] }[] = [];
  for (const contestant of [...contestants, BARE]) {
    const label = contestant === BARE ? 'bare loop' : contestant.name;
    const cluster = await Cluster.start(contestant, path.join(folder, label), 1000);
    await cluster.measure('puts', 1, WARM_UP);
    measured.push({ label, cluster, cells: [] });
  }
  for (let round = 0; round < rounds; round += 1) {
    for (const { cluster, cells } of round % 2 === 0 ? measured : measured.toReversed())
      cells.push(await cluster.measure('puts', 1, ROUND));
  }
  for (const { cluster } of measured) await cluster.stop();

  console.log(`for each put, medians of ${rounds} rounds; times in us`);
  console.table(Object.fromEntries(measured.map(({ label, cells }) => [label, accountOf(cells)])));
}

function accountOf(cells: readonly Cell[]): Record<string, number> {
  const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);
  const perPut = (perSecond: (cell: Cell) => number): number =>
    median(cells.map((cell) => perSecond(cell) / cell.perSecond));
  const micros = (cores: (cell: Cell) => number): number => Math.round(1e6 * perPut(cores));
  return {
    time: micros(() => 1),
    'CPU: client': micros(({ cores }) => cores),
    leader: micros(({ memberCores }) => memberCores[0]!),
    'both followers': micros(({ memberCores }) => sum(memberCores.slice(1))),
    'members in the kernel': micros(({ kernelCores }) => kernelCores),
    'wake-ups of members': Number(perPut(({ wakeUps }) => wakeUps).toFixed(1)),
  };
}
