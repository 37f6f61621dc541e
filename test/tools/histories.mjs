/**
 * Compares `seedraft check` with the verdicts of other checkers: `node test/tools/histories.mjs
 * FOLDER...`, after a build. Knows the test data of Knossos (https://github.com/jepsen-io/knossos,
 * `data`) and of Porcupine (https://github.com/anishathalye/porcupine, `test_data` beside
 * `porcupine_test.go`).
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { parseOperations } from 'seedraft/check';
import { checkHistory } from '../../packages/testbed/dist/histories/check.js';
import { MODELS } from '../../packages/testbed/dist/histories/models.js';

const KNOSSOS = /(cas-register|multi-register|mutex)\/(good|bad)\/[^/]+\.edn$/;
const INITIAL = { 'cas-register': 0, 'multi-register': { x: 0, y: 0 } };

/**
 * Reads a history, its model and the verdict that its authors expect. Returns null for other files.
 */
function readHistory(file) {
  const text = () => readFileSync(file, 'utf8');
  const [, model, verdict] = KNOSSOS.exec(file) ?? [];
  if (model !== undefined) {
    return { text: text(), model, initial: INITIAL[model], isLegal: verdict === 'good' };
  }
  const [, suffix] = /kv\/c\d+-(ok|bad)\.txt$/.exec(file) ?? [];
  if (suffix !== undefined)
    return { text: text(), model: 'kv', initial: '', isLegal: suffix === 'ok' };
  const [, number] = /etcd_(\d+)\.log$/.exec(file) ?? [];
  if (number === undefined) return null;
  const tests = readFileSync(path.join(path.dirname(file), '../../porcupine_test.go'), 'utf8');
  const found = new RegExp(`checkJepsen\\(t, ${Number(number)}, (true|false)\\)`).exec(tests);
  // One of the logs has no test, and so no verdict.
  return found && { text: fromLog(text()), model: 'cas-register', isLegal: found[1] === 'true' };
}

/**
 * Converts one of Porcupine's Jepsen logs to EDN. In these logs a failed `cas` found another value,
 * while other failed operations have an unknown outcome.
 */
function fromLog(log) {
  const lines = log.matchAll(/ - (\d+)\t:(\w+)\t:(\w+)\t(.+)$/gm);
  return Array.from(lines, ([, process, type, f, value]) => {
    const isSwap = type === 'fail' && f === 'cas' && value.startsWith('[');
    const [end, output] = isSwap ? ['ok', 'false'] : [type === 'fail' ? 'info' : type, value];
    return `{:process ${process} :type :${end} :f :${f} :value ${output}}`;
  }).join('\n');
}

const files = process.argv
  .slice(2)
  .flatMap((given) =>
    statSync(given).isDirectory()
      ? readdirSync(given, { recursive: true }).map((name) => path.join(given, name))
      : [given],
  );

const times = [];
const counts = { agree: 0, differ: 0 };
for (const file of files.sort()) {
  const history = readHistory(file);
  if (history === null) continue;
  const begun = process.cpuUsage();
  const parsed = parseOperations(history.text);
  if (!parsed.ok) throw new Error(`${file}: ${parsed.errors[0].sentence}`);
  // For Knossos a read of nil may have seen anything.
  const isKnown = ({ f, output }) => f !== 'read' || output !== null || !KNOSSOS.test(file);
  const operations = parsed.operations.filter(isKnown);
  const { verdict, notes } = checkHistory({ ...parsed, operations }, MODELS[history.model], {
    initial: history.initial,
  });
  times.push(process.cpuUsage(begun).user / 1000);
  const agrees = verdict.verdict === (history.isLegal ? 'ok' : 'illegal');
  counts[agrees ? 'agree' : 'differ'] += 1;
  if (!agrees)
    console.log(
      `${file}: ${verdict.verdict}, expected ${history.isLegal ? 'ok' : 'illegal'}`,
      verdict.reason ?? '',
      notes,
    );
}

times.sort((a, b) => a - b);
const milliseconds = (part) => `${times[Math.floor((times.length - 1) * part)]?.toFixed(1)} ms`;
console.log(
  `${counts.agree} agree, ${counts.differ} differ; median ${milliseconds(0.5)}, longest ${milliseconds(1)}`,
);
process.exitCode = counts.differ === 0 && counts.agree > 0 ? 0 : 1;
