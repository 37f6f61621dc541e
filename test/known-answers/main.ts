/**
 * Compares the known answers with the recorded ones, without Vitest; CI does so on Bun.
 * `--write` records new ones (say why in the commit).
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { type Answers, answers, FILE } from './answers.ts';

const now = answers();
if (process.argv.includes('--write')) {
  writeFileSync(FILE, `${JSON.stringify(now, null, 2)}\n`);
  console.log(`recorded ${FILE}`);
} else {
  const recorded: Answers = existsSync(FILE)
    ? (JSON.parse(readFileSync(FILE, 'utf8')) as Answers)
    : { stream: {}, plans: {}, runs: {} };
  let passed = 0;
  let failed = 0;
  for (const kind of ['stream', 'plans', 'runs'] as const) {
    for (const [key, value] of Object.entries(now[kind])) {
      if (recorded[kind][key] === value) passed += 1;
      else {
        failed += 1;
        console.log(`${kind} ${key}: recorded ${recorded[kind][key] ?? 'nothing'}, now ${value}`);
      }
    }
  }
  console.log(`known answers: ${passed} passed, ${failed} failed`);
  process.exitCode = failed > 0 ? 1 : 0;
}
