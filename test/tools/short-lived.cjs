// Node loads this file into every process that a test starts (vitest.config.ts). Those processes
// live for seconds on a busy machine, so that compiling is much of their work.
const { isMainThread } = require('node:worker_threads');

const [, script = '', command] = process.argv;

/** No CPU is free to repay a second worker of `fuzz`. A test that needs several gives --workers. */
function useOneWorker() {
  require('node:os').availableParallelism = () => 1;
  require('node:module').syncBuiltinESMExports();
}

if (isMainThread) {
  if (script.endsWith('fuzz.mjs')) useOneWorker();
  if (/seedraft(\.js)?$/.test(script)) {
    if (command === 'fuzz') useOneWorker();
  } else if (script !== '')
    for (const flag of process.env.SHORT_LIVED_FLAGS?.split(' ') ?? [])
      require('node:v8').setFlagsFromString(flag);
}
