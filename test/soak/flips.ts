/**
 * `node flips.js [--flips 500] [--seed 1]`: one changed byte in the directory of a stopped member,
 * closed or killed, and nothing lost in silence. Places are drawn evenly from kinds of bytes (all
 * of CURRENT, MANIFEST, WITNESS, IDENTITY; the last three records of the logs; footers, indexes,
 * filters and data of tables), each kind without repetition, as many in the database of the log as
 * in that of a state on disk and its contents. Exit code 1 and the trial, when one fails.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { type Draw, drawFrom } from './draw.ts';
import type { Trial } from './flip-main.ts';
import type { Heard, LifeOptions } from './life.ts';
import type { Look } from './look.ts';
import { type DatabaseName, placesIn } from './places.ts';

const here = path.dirname(fileURLToPath(import.meta.url));
const { values } = parseArgs({
  options: {
    flips: { type: 'string', default: '500' },
    seed: { type: 'string', default: '1' },
    every: { type: 'boolean', default: false },
  },
});

// --- lives

interface Member {
  readonly name: string;
  readonly database: DatabaseName;
  readonly directory: string;
  readonly heard: Heard;
}

const LIFE = { starts: 4, entries: 48, inFlight: 3, snapshotBytes: 20_000 };

/** Closed after 230 writes, or killed amid them once it has acknowledged up to `at`. */
async function stoppedMember(root: string, database: DatabaseName, at = Infinity): Promise<Member> {
  const isKilled = at < Infinity;
  const name = `${database} ${isKilled ? 'killed' : 'closed'}`;
  const directory = path.join(root, name);
  const options: LifeOptions = { ...LIFE, directory, until: isKilled ? 1_000_000 : 230 };
  const args = [path.join(here, 'life-main.js'), JSON.stringify(options), database];
  const child = spawn(process.execPath, args);
  child.stderr.pipe(process.stderr);
  let heard: Heard = { index: 0, sealed: 0 };
  const lines = createInterface({ input: child.stdout });
  for await (const line of lines) {
    heard = JSON.parse(line) as Heard;
    if (heard.index >= at) child.kill('SIGKILL');
  }
  if (heard.index < Math.min(at, options.until)) throw new Error(`${name}: its life ended early`);
  return { name, database, directory, heard };
}

// --- trials

/** Restarted when it dies, which is the worst answer of all. */
class Hands {
  #child: ChildProcessWithoutNullStreams | null = null;
  #answers: AsyncIterator<string> | null = null;

  async try(trial: Trial): Promise<Look> {
    if (this.#child === null) {
      this.#child = spawn(process.execPath, [path.join(here, 'flip-main.js')]);
      this.#child.stderr.pipe(process.stderr);
      this.#answers = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    }
    this.#child.stdin.write(`${JSON.stringify(trial)}\n`);
    const answer = await this.#answers!.next();
    if (answer.done !== true) return JSON.parse(answer.value) as Look;
    const { signalCode, exitCode } = this.#child;
    this.#child = null;
    return { outcome: 'VIOLATION', sentence: `the process died: ${signalCode ?? exitCode}` };
  }

  end(): void {
    this.#child?.stdin.end();
  }
}

function* trialsOf(member: Member, flips: number, draw: Draw) {
  const kinds = [...placesIn(member.directory, member.database)].map(([kind, places]) => ({
    kind,
    places,
  }));
  for (let n = 0; values.every || n < flips; n += 1) {
    const left = kinds.filter(({ places }) => places.length > 0);
    if (left.length === 0) return;
    const { kind, places } = left[n % left.length]!;
    const [place] = places.splice(draw(places.length), 1);
    const mask = 1 << draw(8);
    const { directory: source, database, heard } = member;
    yield { kind, trial: { source, database, ...place!, mask, heard } };
  }
}

async function main(): Promise<number> {
  const root = mkdtempSync(path.join(tmpdir(), 'seedraft-flips-'));
  const draw = drawFrom(Number(values.seed));
  const hands = new Hands();
  const tally = new Map<string, number>();
  let failed = 0;
  try {
    const members: Member[] = [];
    for (const database of ['store', 'rows'] as const) {
      members.push(
        await stoppedMember(root, database),
        await stoppedMember(root, database, 200 + draw(60)),
      );
    }
    const flips = Math.ceil(Number(values.flips) / 2);
    for (const member of members) {
      for (const { kind, trial } of trialsOf(member, flips, draw)) {
        const { outcome, sentence } = await hands.try(trial);
        const line = `${member.name}, ${kind}: ${outcome}`;
        tally.set(line, (tally.get(line) ?? 0) + 1);
        if (outcome !== 'VIOLATION') continue;
        failed += 1;
        console.error(
          `${member.name} at ${member.heard.index}, ${trial.file} offset ${trial.offset} mask ${trial.mask}: ${sentence}`,
        );
      }
    }
  } finally {
    hands.end();
    rmSync(root, { recursive: true });
  }
  for (const [line, count] of [...tally].sort())
    console.log(`${String(count).padStart(6)}  ${line}`);
  return failed === 0 ? 0 : 1;
}

process.exit(await main());
