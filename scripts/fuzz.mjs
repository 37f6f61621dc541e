#!/usr/bin/env node
// `npm run fuzz`: `seedraft fuzz` with the given arguments, or without any a campaign that ends
// within a minute. All shipped scenarios need longer than that for their first seed alone.
const SHORT = ['bare', 'swarm', 'steady', 'steps', '--for', '45s'];

if (process.argv.length === 2) {
  console.error(
    `npx seedraft fuzz ${SHORT.join(' ')}\n` +
      'Each seed tests bare Raft cores, and whole members under random faults, under lasting ones, and step by step. For all scenarios: npx seedraft fuzz\n',
  );
  process.argv.push(...SHORT);
}
process.argv.splice(2, 0, 'fuzz');
await import('../packages/seedraft/bin/seedraft.js');
