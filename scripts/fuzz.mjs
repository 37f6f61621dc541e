#!/usr/bin/env node
// `npm run fuzz`: `seedraft fuzz` with the given arguments. Without any, it tests clusters and then
// the client's locks, for about a minute together, and prints one summary.
//
// All shipped scenarios need longer than that for their first seed alone. So fuzz-shares.json has
// those that find the most planted bugs, each with its number of runs in a round.
// `npm run bench -- steps --only shares` measures them.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import SHARES from './fuzz-shares.json' with { type: 'json' };

const COMMAND = new URL('../packages/seedraft/bin/seedraft.js', import.meta.url);
const CLUSTERS = Object.entries(SHARES).flatMap(([name, runs]) => Array(runs).fill(name));

// Locks need whole programs, which cannot share a campaign with the other scenarios. They cost the
// most for each bug that they find, so they come last. Their seeds are the same on any host, and
// too few to repay the start of a second worker.
const LOCK_SEEDS = 3;
const LOCKS = [
  ...['--config', 'test/locks/seedraft.config.ts'],
  ...['--seeds', `${LOCK_SEEDS}`, '--workers', '1', '--fail-on-untested'],
];

/** Runs a campaign, and returns its summary. Unless it passes, that is printed and all ends. */
async function campaign(purpose, words) {
  console.error(`${purpose}\nnpx seedraft fuzz ${words.join(' ')}\n`);
  const { isTTY, columns } = process.stdout;
  const terminal = isTTY && {
    COLUMNS: `${columns}`,
    FORCE_COLOR: process.stdout.hasColors() ? '1' : '0',
  };
  const child = spawn(process.execPath, [fileURLToPath(COMMAND), 'fuzz', ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { ...terminal, ...process.env },
  });
  process.once('SIGTERM', () => child.kill());
  const [summary, [status]] = await Promise.all([text(child.stdout), once(child, 'exit')]);
  if (status === 0) return summary;
  await new Promise((resolve) => process.stdout.write(summary, resolve));
  process.exit(status ?? 1);
}

if (process.argv.length > 2) {
  process.argv.splice(2, 0, 'fuzz');
  await import(COMMAND.href);
} else {
  // Ctrl-C reaches the campaign too, which then has a summary to print.
  process.once('SIGINT', () => {});
  const summary = await campaign(
    'First Raft: bare cores, and whole members under faults.',
    CLUSTERS,
  );
  await campaign("\nThen the client's locks, with holders and waiters that crash.", LOCKS);
  process.stdout.write(`\nLocks:       ${LOCK_SEEDS} further runs, which passed\n${summary}`);
}
