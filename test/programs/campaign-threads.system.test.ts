/** Proves: no two workers of a campaign share a thread of programs, whose answers would cross. */
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runCampaign } from '../../packages/testbed/src/campaign/campaign.ts';
import { findConfig } from '../../packages/testbed/src/config/load.ts';
import { RemotePrograms } from '../../packages/testbed/src/programs/remote.ts';
import { findScenarios } from '../../packages/testbed/src/scenarios.ts';
import { writeProject } from './project.ts';

test("each worker has its own programs, and the first has the config's", async () => {
  const root = writeProject({
    'package.json': '{ "type": "module" }',
    'seedraft.config.js': `import { program } from 'seedraft/programs';
      export default { programs: { app: program('./app.js') } };`,
    'app.js': '',
  });
  const active = await findConfig(path.join(root, 'seedraft.config.js'));
  const close = vi.spyOn(RemotePrograms.prototype, 'close');
  onTestFinished(() => close.mockRestore());

  await runCampaign({
    config: active.bundle,
    scenarios: findScenarios(['swarm'], active),
    root: '',
    seeds: { first: 0, last: 9 },
    workers: 3,
    forMilliseconds: Infinity,
    unitMilliseconds: Infinity,
    signal: AbortSignal.abort(),
    onProgress: () => {},
    onLong: () => {},
  });
  expect(new Set(close.mock.contexts).size).toBe(3);
  expect(close.mock.contexts[0]).toBe(active.bundle.attachments);
});
