/** `npm run coverage` shows what the tests reach. See test/README.md. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { UsageError } from 'seedraft';
import { ROOT } from '../mutants/root.ts';
import { runCommand } from '../tools/developer-command.ts';
import { readModules } from './build.ts';
import { changeSince } from './change.ts';
import { measure } from './measure.ts';
import { readRecords } from './records.ts';
import { changeReport, missedFunctions, packageTable, writePages } from './report.ts';

const USAGE = `npm run coverage -- [FILTER...] [options]

  FILTERs         run only the test files whose path contains one; the others keep their records
  --since COMMIT  also list the lines that have changed since then, and that no test reaches
  --report-only   run no test, and show the records of earlier runs`;

await runCommand(async (folder) => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      help: { type: 'boolean' },
      since: { type: 'string' },
      'report-only': { type: 'boolean' },
    },
  });
  if (values.help) return console.log(USAGE);

  const change = values.since === undefined ? null : changeSince(ROOT, values.since);
  const modules = readModules(ROOT);
  if (!values['report-only']) await measure(modules, positionals, folder);

  const records = readRecords(ROOT);
  if (records.length === 0) throw new UsageError('No test has run yet. Run: npm run coverage');
  const reached = new Set(records.flatMap((record) => record.reached));
  writePages(ROOT, modules, reached);
  const missed = missedFunctions(modules, reached);
  writeFileSync(path.join(ROOT, 'coverage/functions.txt'), `${missed.join('\n')}\n`);

  const lines = [
    ...packageTable(modules, reached),
    '',
    `These figures are from ${records.length} test files.`,
    ...records.filter(({ isPassed }) => !isPassed).map(({ test }) => `  failed: ${test}`),
    'The pages: coverage/index.html. The functions that no test reaches: coverage/functions.txt',
    ...(change === null ? [] : ['', ...changeReport(modules, reached, change)]),
  ];
  console.log(lines.join('\n'));
});
