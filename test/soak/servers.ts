/**
 * `npm run soak -- servers [--seeds 200] [--once] [CASE...]`: finds each bug of
 * test/programs/servers/cases.ts, and runs its fix under random faults, twice. The second pass has
 * another thread, other server processes and the reverse order, and must give the same hashes,
 * which cover every byte on the network and in the logs. The servers are the first in PATH.
 */
import { createHash } from 'node:crypto';
import { parseArgs } from 'node:util';
import { simulate } from 'seedraft';
import { CASES, type Case, CaseProject } from '../programs/servers/cases.ts';

const options = { seeds: { type: 'string', default: '200' }, once: { type: 'boolean' } } as const;
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const seeds = Array.from({ length: Number(values.seeds) }, (_, index) => index + 1);

async function firstFailure(one: Case): Promise<number | undefined> {
  const project = new CaseProject(one, false);
  const config = await project.load();
  const found = seeds.find((seed) => simulate(config, one.scenario, seed).rule === one.rule);
  project.remove();
  return found;
}

/** The hashes of so many seeds are printed as one, to compare a calm machine with a busy one. */
const COMPARED = 20;

/** Returns the number of seeds that pass, and what went wrong. */
async function checkFix(
  one: Case,
): Promise<{ passed: number; problems: string[]; digest: string }> {
  const project = new CaseProject(one, true);
  const problems: string[] = [];
  const hashes = new Map<number, string>();
  let passed = 0;
  for (const order of values.once ? [seeds] : [seeds, seeds.toReversed()]) {
    const config = await project.load();
    for (const seed of order) {
      const { verdict, sentence, reason, hash, unrepeatable } = simulate(
        config,
        one.underFaults,
        seed,
      );
      const first = hashes.get(seed);
      hashes.set(seed, hash);
      if (unrepeatable !== undefined) problems.push(`seed ${seed}: ${unrepeatable}`);
      if (first !== undefined && first !== hash)
        problems.push(`seed ${seed}: hash ${first}, then ${hash}`);
      if (first !== undefined) continue;
      if (verdict === 'pass') passed += 1;
      // Faults can keep all operations of a short run from succeeding.
      else if (verdict !== 'inconclusive')
        problems.push(`seed ${seed}: ${verdict}: ${sentence ?? reason}`);
    }
  }
  project.remove();
  const compared = [...hashes.values()].slice(0, COMPARED).join();
  if (passed < 0.9 * seeds.length) problems.push('too many seeds are inconclusive');
  return {
    passed,
    problems,
    digest: createHash('sha256').update(compared).digest('hex').slice(0, 16),
  };
}

for (const one of CASES) {
  if (positionals.length > 0 && !positionals.includes(one.name)) continue;
  const found = await firstFailure(one);
  const { passed, problems, digest } = await checkFix(one);
  const finding = found === undefined ? 'NOT FOUND' : `found by seed ${found}`;
  const runs = values.once ? 'once' : 'twice';
  console.log(
    `${one.name}: ${finding}; the fix passes ${passed} of ${seeds.length} seeds, run ${runs}; ${problems.length} problems`,
  );
  console.log(`  hash of the first ${Math.min(COMPARED, seeds.length)} seeds: ${digest}`);
  for (const problem of problems) console.log(`  ${problem}`);
  if (found === undefined || problems.length > 0) process.exitCode = 1;
}
