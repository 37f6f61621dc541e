// Node loads this file into every process that a test starts (vitest.config.ts). Those processes
// live for seconds on a busy machine, so that compiling is much of their work.
const { isMainThread } = require('node:worker_threads');

/** A member optimises early, which takes a quarter of its CPU time in a test. */
const MEMBER_FLAGS = ['--ticks-before-optimization=30', '--max-bytecode-size-for-early-opt=0'];

const [, script = '', command] = process.argv;

function setFlags(flags) {
  // Other versions of V8 have other flags.
  if (!process.versions.node.startsWith('20.')) return;
  for (const flag of flags) require('node:v8').setFlagsFromString(flag);
}

/** No CPU is free to repay a second worker of `fuzz`. A test that needs several gives --workers. */
function useOneWorker() {
  require('node:os').availableParallelism = () => 1;
  require('node:module').syncBuiltinESMExports();
}

if (isMainThread) {
  if (script.endsWith('fuzz.mjs')) useOneWorker();
  if (!/seedraft(\.js)?$/.test(script)) {
    if (script !== '') setFlags(process.env.SHORT_LIVED_FLAGS?.split(' ') ?? []);
  } else if (command === 'serve' || command === 'compat') setFlags(MEMBER_FLAGS);
  else if (command === 'fuzz') useOneWorker();
}
