/** The program that runtimes.ts runs on each runtime: `imports`, `seeds`, or `member OPTIONS`. */
import { readFileSync } from 'node:fs';

const [step, options = ''] = process.argv.slice(2);

if (step === 'imports') {
  const manifest = readFileSync(new URL(import.meta.resolve('seedraft/package.json')), 'utf8');
  const entries = Object.keys(JSON.parse(manifest).exports).filter(
    (entry) => !['./vitest', './package.json'].includes(entry),
  );
  for (const entry of entries) await import(`seedraft${entry.slice(1)}`);
  console.log(entries.join(' '));
} else if (step === 'seeds') {
  const { assertPass, defineMachine, simulate, table } = await import('seedraft');
  const z = await import('zod');
  const input = z.int().min(0).max(3);
  const machine = defineMachine({
    state: () => ({ counts: table<number, number>() }),
    commands: {
      add: { input, run: ({ counts }, id): void => void counts.set(id, (counts.get(id) ?? 0) + 1) },
    },
    queries: { count: { input, run: ({ counts }, id): number => counts.get(id) ?? 0 } },
  });
  const scenario = { name: 'short', swarm: 'all', workload: { for: '2s' } } as const;
  for (const [seed, config] of [undefined, undefined, machine].entries()) {
    const result = simulate(config, scenario, seed + 1);
    assertPass(result);
    console.log(result.hash);
  }
} else {
  const { createNode } = await import('seedraft/server');
  await createNode(JSON.parse(options));
}
