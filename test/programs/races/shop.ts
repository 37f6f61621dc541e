/** A copy of the shop, with one of its flows as the client. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { onTestFinished } from 'vitest';
import { TempProject } from '../../tools/temp-project.ts';

/** `client` is the name of a flow, or the text of a file. `files` replace those of the shop. */
export function shopWith(client, { isFixed = false, races = {}, files = {} } = {}) {
  const project = new TempProject('test/programs/races/shop');
  onTestFinished(() => project.remove());
  const usesRedis = client === 'everything';
  const env = { FIXED: isFixed ? 'yes' : 'no', ...(usesRedis && { REDIS: 'cache' }) };
  const all = {
    'client.js': /^\w+$/.test(client)
      ? `export { ${client} as default } from './flows.js';`
      : client,
    'seedraft.config.ts': `import { defineConfig, postgres, program, redis } from 'seedraft/programs';
      export default defineConfig({
        programs: {
          db: postgres({ setup: './schema.sql' }),
          ${usesRedis ? 'cache: redis(),' : ''}
          shop: program('./app.js', { env: ${JSON.stringify(env)} }),
        },
        client: './client.js',
        races: ${JSON.stringify(races)},
      });`,
    ...files,
  };
  for (const [name, text] of Object.entries(all))
    writeFileSync(path.join(project.path, name), text);
  return project;
}

export const configOf = (project) => loadConfig(path.join(project.path, 'seedraft.config.ts'));

export const search = async (client, options) =>
  simulate(await configOf(shopWith(client, options)), 'races', 1);

/** By the name of each finding: its headline and differences. */
export const findingsIn = ({ races }) =>
  Object.fromEntries(
    races.findings.map((one) => [one.name, [one.headline, ...one.differences].join('\n')]),
  );
