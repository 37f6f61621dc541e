/**
 * Proves that every built-in rule of programs catches a planted bug, in each kind of run that has
 * the rule, and holds without the bug. A new rule needs a proof here.
 */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { cluster } from 'seedraft/programs';
import { afterAll, describe, expect, test } from 'vitest';
import members from '../../../packages/chaos/src/members/config.ts';
import { PROGRAM_RULES } from '../../../packages/programs/src/run/system.ts';
import { simulate } from '../../tools/struck.ts';
import { TempProject } from '../../tools/temp-project.ts';
import { membersWithAnyOf } from '../planted-members.ts';
import { configOf, isSkipped, KINDS } from './kinds.ts';

const project = new TempProject('test/programs/proofs');
afterAll(() => project.remove());

/** A client that writes a key, and reads it after a second, with a bug between the two. */
const clientWith = (bug: string, readyAt: number) => `
  import { setTimeout as sleep } from 'node:timers/promises';
  import { operation } from 'seedraft/programs';
  import { ask, open } from './resp.js';
  export default async function client({ iteration }) {
    if (iteration > 1) return;
    await sleep(${readyAt});
    await operation('put', { key: 'a', value: '1' }, async () => void (await ask(open(), 'SET a 1')));
    await operation('get', { key: 'b' }, async () => { ${bug}; return null; });
    await sleep(700);
    await operation('get', { key: 'a' }, () => ask(open(), 'GET a'));
  }`;

const WAITS_WITHOUT_TIMEOUT = `await new Promise((resolve) => open().on('data', resolve).write('*1\\r\\n'))`;
/** Few heartbeats make the three minutes that a client gets cheap. */
const IDLE = "{ 'election-timeout': '100s', 'heartbeat-interval': '30s' }";
const FAILING_READ = `export const afterwards = () =>
  operation('get', { key: 'b' }, () => Promise.reject(new Error('the data is gone')));`;
const crash = (at: number) => [{ at: `${at}ms`, crash: 'db-1', restart: '10ms' }];

/**
 * `db` and `client` replace the correct ones. SAME has its bugs below, RACE in test/programs/races.
 */
const BUGS = {
  programs: {
    ALIVE: { client: "open().write('UNKNOWN\\r\\n')" },
    ANSWERED: { client: "await new Promise((resolve) => open().on('data', resolve))" },
    READABLE: { exported: FAILING_READ },
    LIN: { faults: crash(700) },
  },
  cluster: {
    ALIVE: { db: "cluster({ members: 1, settings: { 'max-stat': '1MiB' } })" },
    ANSWERED: {
      db: `cluster({ members: 1, api: { redis: 6379 }, settings: ${IDLE} })`,
      client: WAITS_WITHOUT_TIMEOUT,
    },
    READABLE: {
      db: `cluster({ members: 1, api: { redis: 6379 }, settings: ${IDLE} })`,
      exported: FAILING_READ,
    },
    LIN: { client: "await ask(open(), 'PEXPIRE a 1')" },
  },
  servers: {
    ALIVE: {
      db: "redis({ settings: { 'enable-debug-command': true, 'crash-log-enabled': false } })",
      client: "open().write('DEBUG OOM\\r\\n')",
    },
    ANSWERED: { db: 'redis({ settings: { hz: 1 } })', client: WAITS_WITHOUT_TIMEOUT },
    READABLE: { db: 'redis({ settings: { hz: 1 } })', exported: FAILING_READ },
    LIN: { db: 'redis()', faults: crash(1900) },
  },
};

describe.each(Object.keys(KINDS))('in a run of %s', (kind) => {
  if (isSkipped(kind)) return test.skip('needs Redis');
  const { readyAt } = KINDS[kind];

  async function play({ db = KINDS[kind].db, client = '', exported = '', faults = [] }) {
    writeFileSync(
      path.join(project.path, 'rules.js'),
      `${clientWith(client, readyAt)}\n${exported}`,
    );
    const config = await configOf(project, `db: ${db}`, "client: './rules.js', model: kv()");
    const workload = { for: `${readyAt + 600}ms`, clients: 1, rate: 100 };
    const { rule, sentence, reason } = simulate(config, { name: 'proof', workload, faults }, 1);
    return { rule, why: sentence ?? reason };
  }

  test('no rule fails without a bug', async () => {
    expect(await play({})).toEqual({ rule: null, why: null });
  });

  const rules = [...PROGRAM_RULES.keys(), 'LIN'].filter((rule) => !/^(SAME|RACE)$/.test(rule));
  test.each(rules)('%s catches its bug', async (rule) => {
    expect(BUGS[kind]).toHaveProperty(rule);
    const found = await play(BUGS[kind][rule]);
    expect(found.rule, found.why).toBe(rule);
  });
});

describe('SAME, which only a cluster has, catches', () => {
  const config = { programs: { store: cluster({ members: 3 }) }, client: members.client };
  const scenario = { name: 'calm', workload: { clients: 1, rate: 10, for: '3s' } };
  const playWith = membersWithAnyOf(
    [
      {
        id: 'OTHER-VALUES',
        title: '',
        file: 'packages/kv/src/machine.ts',
        find: '    const refusal = validateCommand(command, this.#keys.isIsolated);',
        replace: `if (process.env.SEEDRAFT_ID === '2' && command[0] === 'put') command = command.with(2, 'other');
        const refusal = validateCommand(command, this.#keys.isIsolated);`,
        also: [
          {
            file: 'packages/replica/src/guards/state-comparison.ts',
            find: 'if (!isLeader) return Infinity;',
            replace: 'return Infinity;',
          },
        ],
      },
      {
        id: 'UNANNOUNCED',
        title: '',
        file: 'packages/server/src/serve/announce.ts',
        find: '.emit(NODE_STARTED, node)',
        replace: ".emit('other', node)",
      },
    ],
    path.join(import.meta.dirname, 'writer.js'),
  );
  const sentenceWith = async (bug) => {
    const { result } = await playWith(bug, scenario, 1, config);
    expect(result.rule, result.sentence ?? result.reason).toBe('SAME');
    return result.sentence;
  };

  test('nothing without a bug', async () => {
    const { result } = await playWith('none', scenario, 1, config);
    expect(result).toMatchObject({ verdict: 'pass', sentence: null });
  });

  test('a member that stores other values, unless the members notice it themselves', async () => {
    const sentence = await sentenceWith('OTHER-VALUES');
    expect(sentence).toMatch(/store-1 (\w{16}) at entry \d+, store-2 (?!\1).*, store-3 \1/);
  });

  test('members that do not announce their nodes, so that it cannot compare them', async () => {
    const sentence = await sentenceWith('UNANNOUNCED');
    expect(sentence).toContain('store-1 reports no state, store-2 reports no state');
  });
});
