/** Runs tests on a copy of the repository whose build has probes, and records what they reach. */
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import type { Reporter } from 'vitest/node';
import { link } from '../../scripts/link/link.mjs';
import { compiledFile } from '../../scripts/link/paths.mjs';
import { ROOT } from '../mutants/root.ts';
import { copyRepository } from '../tools/repository-copy.ts';
import type { Module } from './build.ts';
import { readReached } from './recorder.ts';
import { writeRecord } from './records.ts';

/** `filters` choose test files, as for Vitest, which sets the exit code if a test fails. */
export async function measure(
  modules: readonly Module[],
  filters: string[],
  folder: string,
): Promise<void> {
  const [copy, logs] = [path.join(folder, 'repository'), path.join(folder, 'logs')];
  // Some tests run processes as another user.
  chmodSync(folder, 0o755);
  mkdirSync(logs);
  copyRepository(copy);
  for (const { file, code } of modules) writeFileSync(path.join(copy, compiledFile(file)), code);
  await link(copy);

  const keys = modules.flatMap(({ places }) => places.map(({ key }) => key));
  const recorder: Reporter = {
    onTestModuleEnd(file) {
      const log = path.join(logs, encodeURIComponent(file.moduleId));
      writeRecord(ROOT, {
        test: file.relativeModuleId,
        isPassed: file.ok(),
        reached: [...readReached(log)].map((probe) => keys[probe]!),
      });
    },
  };

  // The files in .config read these.
  Object.assign(process.env, { USE_BUILD: '1', PROBE_LOGS: logs });
  process.chdir(copy);
  // `seedraft/vitest` imports the Vitest of the copy, and two of them cannot share a worker.
  const entry = createRequire(path.join(copy, 'package.json')).resolve('vitest/node');
  const { startVitest } = (await import(entry)) as typeof import('vitest/node');
  const vitest = await startVitest('test', filters, {
    config: '.config/vitest.config.ts',
    project: ['quick', 'sim', 'system'],
    watch: false,
    reporters: ['default', recorder],
  });
  await vitest.close();
  process.chdir(ROOT);
}
