#!/usr/bin/env node
// `npm run fuzz`: `seedraft fuzz` with the given arguments, or without any two campaigns that take
// about a minute together. All shipped scenarios need longer than that for their first seed alone.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

const COMMAND = new URL('../packages/seedraft/bin/seedraft.js', import.meta.url);
const LOCKS = ['--config', 'test/locks/seedraft.config.ts', '--seeds', '3'];
const SCENARIOS = [
  'bare',
  'swarm',
  'steady',
  'steps',
  'doubts',
  'commands',
  'membership/mistyped-removal',
];
const CLUSTERS = [...SCENARIOS, '--for', '55s'];

if (process.argv.length === 2) {
  console.error(
    `npx seedraft fuzz ${LOCKS.join(' ')}\n` +
      "Each seed tests the client's locks, with holders and waiters that crash.\n",
  );
  const { status } = spawnSync(process.execPath, [fileURLToPath(COMMAND), 'fuzz', ...LOCKS], {
    stdio: 'inherit',
  });
  if (status !== 0) process.exit(status ?? 1);

  console.error(
    `\nnpx seedraft fuzz ${CLUSTERS.join(' ')}\n` +
      'Each seed tests bare Raft cores, and whole members under random faults, under lasting ones, step by step, with writes in doubt, with every command of the store, and with removals that would end the majority. For all scenarios: npx seedraft fuzz\n',
  );
  process.argv.push(...CLUSTERS);
}
process.argv.splice(2, 0, 'fuzz');
await import(COMMAND.href);
