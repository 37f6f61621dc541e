/**
 * Looks for false alarms: runs the default swarm on correct protocols, also with some faults
 * excluded, and fails if any run does. Each short run of a search counts as a run.
 */
import { randomUUID } from 'node:crypto';
import { parseArgs } from 'node:util';
import {
  defineScenario,
  type Protocol,
  run,
  scenarioToPlan,
  subjectOf,
} from '../../sim/src/index.ts';
import { loadProtocols } from './protocol-catalog.ts';

const { values: flags } = parseArgs({
  options: {
    runs: { type: 'string', default: '100000' },
    root: { type: 'string', default: randomUUID().slice(0, 8) },
    only: { type: 'string', default: '' },
  },
});
const SWARM = defineScenario({ name: 'swarm', swarm: 'all' });

/** The sets of faults to exclude. A correct protocol must still pass with fewer faults. */
const EXCLUSIONS = [[], [], [], ['duplicate'], ['reorder', 'clock'], ['disk-stall', 'crash:torn']];

const subjects = (await loadProtocols()).filter(({ name }) => new RegExp(flags.only).test(name));
const share = Number(flags.runs) / subjects.length;
const total = { runs: 0, seeds: 0, inconclusive: 0, alarms: 0 };

function check(name: string, protocol: Protocol, number: number): number {
  const without = [...(protocol.without ?? []), ...EXCLUSIONS[number % EXCLUSIONS.length]!];
  const own = { ...protocol, without };
  const seed = `${flags.root}/${number}`;
  const result = run(scenarioToPlan(SWARM, seed, subjectOf(own)), { own });
  total.seeds += 1;
  if (result.verdict === 'inconclusive') total.inconclusive += 1;
  else if (result.verdict !== 'pass') total.alarms += 1;
  if (result.verdict !== 'pass') {
    const what = `${result.verdict}: ${result.sentence ?? result.reason}`;
    console.log(`${name}, seed ${seed}, without [${without.join(', ')}]: ${what}`);
  }
  return result.searched?.runs ?? 1;
}

for (const { name, create } of subjects) {
  const protocol = await create();
  let runs = 0;
  for (let number = 1; runs < share; number += 1) runs += check(name, protocol, number);
  total.runs += runs;
  console.log(`${name}: ${runs} runs`);
}
console.log(
  `${total.runs} runs of ${total.seeds} seeds with the root ${flags.root}: ${total.alarms} alarms, ${total.inconclusive} inconclusive`,
);
process.exitCode = total.alarms > 0 ? 1 : 0;
