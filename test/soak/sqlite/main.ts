/**
 * `npm run soak -- sqlite`: the example `sqlite` with planted mistakes, under faults, and with a
 * large state. test/soak/README.md has the options.
 */
import { parseArgs } from 'node:util';
import { Report } from '../report.ts';
import { runFaults } from './faults.ts';
import { restoreLarge } from './large.ts';
import { plantMistakes } from './mistakes.ts';
import { Project } from './project.ts';

const { values } = parseArgs({
  options: {
    database: { type: 'string', default: 'npm' },
    kills: { type: 'string', default: '50' },
    megabytes: { type: 'string', default: '1000' },
    only: { type: 'string' },
    short: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false },
  },
});

const report = new Report('sqlite', values.json);
const project = new Project(values.database);
const wrong: string[] = [];
const parts = {
  mistakes: () => plantMistakes(project, values.short, wrong),
  faults: () => runFaults(project, Number(values.kills), wrong),
  large: () => restoreLarge(project, Number(values.megabytes), values.short, wrong),
};

try {
  const results: Record<string, unknown> = {};
  for (const [name, run] of Object.entries(parts)) {
    if (name !== (values.only ?? name)) continue;
    results[name] = await run();
    report.progress(`${name}: ${JSON.stringify(results[name])}`);
  }
  if (Object.keys(results).length === 0)
    wrong.push(`--only: give ${Object.keys(parts).join(', ')}`);
  process.exitCode = report.end(Object.keys(results).join(', '), results, wrong);
} finally {
  await project.killAll();
  project.remove();
}
