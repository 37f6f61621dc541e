/** Bugs that only a real server shows, each with a scenario that finds it, and its fix. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import type { ScenarioInput } from 'seedraft/sim';
import { TempProject } from '../../tools/temp-project.ts';

type Scenario = string | ScenarioInput;

export interface Case {
  readonly name: string;
  readonly server: 'postgres' | 'redis';
  /** The project, relative to the repository, and the config's folder in it. */
  readonly project: string;
  readonly folder?: string;
  readonly scenario: Scenario;
  readonly rule: string;
  /** Lines that its explanation must have. */
  readonly story: readonly RegExp[];
  /** The file to change, and the text to replace. The new text defaults to the README's code. */
  readonly fix: readonly [file: string, old: string | RegExp, fixed?: string];
  /** Random faults, beside the trigger of the bug, under which the fix must hold. */
  readonly underFaults: Scenario;
}

const swarm: ScenarioInput['swarm'] = ['network', 'partition', 'process', 'clock', 'disk'];
const busy = { name: 'busy', workload: { for: '1s', clients: 2, rate: 400 } } as const;
const busyUnderFaults = {
  name: 'faults',
  swarm,
  workload: { for: '3s', clients: 2, rate: 60 },
} as const;
const failover = [{ at: '600ms', failover: 'db-1', lag: '300ms', restart: '200ms' }] as const;

const SHOP = {
  server: 'postgres',
  project: 'examples/shop',
  fix: ['shop.js', /^async function sell[\s\S]*?^}$/m],
} as const;

export const CASES: readonly Case[] = [
  {
    ...SHOP,
    name: 'lost update',
    scenario: 'rush',
    rule: 'no seat is sold twice',
    story: [
      /transaction \d+: SELECT sold FROM concerts WHERE name = 'gala' → (\d+)\b[\s\S]*transaction \d+: SELECT sold .* → \1\b/,
      /transaction \d+: UPDATE concerts SET sold = \d+ /,
      /transaction \d+: COMMIT/,
    ],
    underFaults: { name: 'faults', swarm, workload: { for: '3s', clients: 4, rate: 20 } },
  },
  {
    ...SHOP,
    name: 'unknown commit',
    scenario: 'lost-reply',
    rule: 'nobody is charged twice',
    story: [
      /reset just after a commit/,
      /COMMIT; shop-\d never learns this result/,
      /INSERT INTO charges VALUES \('(1-\d+)'[\s\S]*INSERT INTO charges VALUES \('\1'/,
    ],
    underFaults: {
      name: 'faults',
      swarm,
      workload: { for: '3s', clients: 4, rate: 15 },
      faults: [{ at: '200ms', 'commit-cut': 'after' }],
    },
  },
  {
    name: 'write skew',
    server: 'postgres',
    project: 'test/programs/servers',
    folder: 'on-call',
    scenario: busy,
    rule: 'somebody is on call',
    story: [
      /SET on_call = false WHERE name = 'ann'/,
      /SET on_call = false WHERE name = 'bob'/,
      /SELECT name FROM doctors WHERE on_call → no rows/,
    ],
    fix: ['client.js', 'REPEATABLE READ', 'SERIALIZABLE'],
    underFaults: busyUnderFaults,
  },
  {
    name: 'deadlock',
    server: 'postgres',
    project: 'test/programs/servers',
    folder: 'accounts',
    scenario: busy,
    rule: 'no deadlock',
    story: [
      /transaction (\d+): UPDATE .* waits for transaction (\d+)[\s\S]*transaction \2: UPDATE .* waits for transaction \1/,
      /continues after 100\d\.\d ms → ERROR 40P01: deadlock detected/,
    ],
    fix: ['client.js', 'of [from, to]', 'of [from, to].sort()'],
    underFaults: busyUnderFaults,
  },
  {
    name: 'failover',
    server: 'postgres',
    project: 'test/programs/servers',
    folder: 'notes',
    scenario: { name: 'failover', workload: { for: '1s', clients: 2, rate: 20 }, faults: failover },
    rule: 'no acknowledged write is lost',
    story: [
      /db-1, connection \d+ of client-\d: INSERT INTO notes VALUES \('note-.* → INSERT 0 1/,
      /db-1 loses its power, and db-2 takes over/,
      /db-2, connection \d+ of client-\d: SELECT id FROM notes/,
    ],
    fix: ['seedraft.config.js', 'settings: {}', "settings: { synchronous_standby_names: '*' }"],
    underFaults: {
      name: 'faults',
      swarm,
      workload: { for: '3s', clients: 2, rate: 20 },
      faults: failover,
      waive: {
        'fault failover of db-1 at 600ms': 'a fault of the swarm can leave it without a target',
      },
    },
  },
  {
    name: 'job runs twice',
    server: 'redis',
    project: 'examples/mail-queue',
    scenario: 'worker-dies',
    rule: 'nobody gets two mails',
    story: [
      /worker-1 crashes/,
      /POST \/mails\/(user-\S+) [\s\S]*POST \/mails\/\1 /,
      /redis-1, connection \d+ of worker-1: EVAL/,
    ],
    fix: ['worker.js', /^ {4}headers: .*$/m],
    underFaults: {
      name: 'faults',
      swarm,
      workload: { for: '3s', clients: 1, rate: 4 },
      faults: [{ at: '900ms', crash: 'worker-1', restart: '200ms' }],
    },
  },
];

/** A copy of a case's project, with its bug or with the fix. */
export class CaseProject extends TempProject {
  readonly configFile: string;

  constructor({ project, folder = '.', fix: [name, old, fixed] }: Case, isFixed: boolean) {
    super(project);
    const at = (file: string): string => path.join(this.path, folder, file);
    this.configFile = at(`seedraft.config.${folder === '.' ? 'ts' : 'js'}`);
    if (!isFixed) return;

    const text = readFileSync(at(name), 'utf8');
    const replacement =
      fixed ?? /```js\n([\s\S]*?)\n```/.exec(readFileSync(at('README.md'), 'utf8'))![1]!;
    const changed = text.replace(old, () => replacement);
    if (changed === text) throw new Error(`the fix does not apply to ${name}`);
    writeFileSync(at(name), changed);
  }

  load(): ReturnType<typeof loadConfig> {
    return loadConfig(this.configFile);
  }
}
