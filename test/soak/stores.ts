/** `npm run soak -- stores`: runs the properties of test/store/models with `--seeds N` seeds. */
import { spawnSync } from 'node:child_process';
import { parseArgs } from 'node:util';
import { ROOT } from '../mutants/root.ts';

const { values } = parseArgs({ options: { seeds: { type: 'string' } } });
const vitest = 'node_modules/vitest/vitest.mjs run -c .config/vitest.config.ts'.split(' ');
const { status } = spawnSync(process.execPath, [...vitest, 'test/store/models/'], {
  cwd: ROOT,
  // The soak has built already, and a second build would disturb tests that run beside this one.
  env: { ...process.env, STORE_SEEDS: values.seeds, USE_BUILD: '1' },
  stdio: 'inherit',
});
process.exitCode = status ?? 1;
