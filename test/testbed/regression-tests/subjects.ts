/**
 * Four systems with one bug each, and edits of their code. They are used to check that a generated
 * regression test keeps failing until an edit really fixes the bug.
 */
import type { Files } from './project.ts';

/** Pairs of a text to find and its replacement, applied to whichever file contains the text. */
export type Edit = readonly string[];

export interface Subject {
  readonly files: Files;
  /** `bug` must match the failure's message, and `holds` the source of the generated test. */
  readonly bug: RegExp;
  readonly holds: RegExp;
  readonly unrelated: readonly Edit[];
  /** Edits that keep the bug, but make it need other calls or timing than in the shrunk run. */
  readonly shifts: readonly Edit[];
  /** Edits that fix the bug, each with the note to expect if it makes a saved step impossible. */
  readonly fixes: readonly (readonly [Edit, note?: RegExp])[];
  /** Edits that remove something that the test refers to, each with the error to expect. */
  readonly removals: readonly (readonly [Edit, message: RegExp])[];
}

export function edited(files: Files, edit: Edit): Files {
  const result = { ...files };
  for (let at = 0; at < edit.length; at += 2) {
    const names = Object.keys(result).filter((name) => result[name]!.includes(edit[at]!));
    if (names.length === 0) throw new Error(`no file has ${edit[at]}`);
    for (const name of names) result[name] = result[name]!.replaceAll(edit[at]!, edit[at + 1]!);
  }
  return result;
}

/** A bank whose bug is that a `move` to the same account creates money. `more` adds commands. */
export const bank = (
  accounts = 'table()',
  more = '',
): string => `import { defineConfig, defineMachine, reject, table } from 'seedraft';
import * as z from 'zod';

const name = z.enum(['ann', 'bob', 'cy']);
const amount = z.int().min(1).max(100);
const total = (accounts) => [...accounts.values()].reduce((sum, one) => sum + one.balance, 0);

const machine = defineMachine({
  state: () => ({ accounts: ${accounts}, paidIn: 0 }),
  commands: {
    open: { input: name, run: ({ accounts }, id) => void (accounts.has(id) || accounts.set(id, { balance: 0 })) },
    deposit: {
      input: z.object({ id: name, amount }),
      run(state, { id, amount }) {
        if (!state.accounts.has(id)) return reject('NO_ACCOUNT');
        state.accounts.get(id).balance += amount;
        state.paidIn += amount;
      },
    },
    move: {
      input: z.object({ from: name, to: name, amount }),
      run({ accounts }, { from, to, amount }) {
        const [a, b] = [accounts.get(from)?.balance, accounts.get(to)?.balance];
        if (a === undefined || b === undefined || a < amount) return reject('NO');
        accounts.set(from, { balance: a - amount });
        accounts.set(to, { balance: b + amount });
      },
    },${more}
  },
  queries: {
    balance: { input: name, run: ({ accounts }, id) => accounts.get(id)?.balance },
  },
  invariants: {
    'money is kept': ({ accounts, paidIn }) => total(accounts) === paidIn,
  },
});
export default defineConfig({ machine });
`;

export const CRASHES = `name: crashes
cluster: { voters: 1 }
workload: { clients: 3, rate: 100, for: 1500ms }
faults: [{ at: 700ms, crash: leader, restart: 300ms }]
`;

const machine = (accounts: string, holds: RegExp): Subject => ({
  files: { 'seedraft.config.ts': bank(accounts), 'scenario.yaml': CRASHES },
  bug: /move\(.* broke the invariant "(money is kept|nothing is lost)"/,
  holds,
  unrelated: [
    ['  queries: {', '  queries: { count: ({ accounts }) => accounts.size,'],
    ['  commands: {', '  commands: { ping: () => 1,'],
    ['{ id: name, amount }', '{ id: name, amount, note: z.string().optional() }'],
    ["'cy'", "'cy', 'dee', 'eve'"],
    ['max(100)', 'max(5000)'],
    ['paidIn: 0', "paidIn: 0, currency: 'EUR'"],
    ['const name =', '\n\n// The lines below have moved.\nconst name ='],
    ['    balance: { input: name, run: ({ accounts }, id) => accounts.get(id)?.balance },', ''],
    ['money is kept', 'nothing is lost'],
    ['  invariants: {', "  invariants: { 'few accounts': ({ accounts }) => accounts.size < 9,"],
  ],
  shifts: [["'ann', 'bob', 'cy'", "'a', 'b', 'c'"]],
  fixes: [
    [['balance: b + amount', 'balance: accounts.get(to).balance + amount']],
    [['a < amount)', 'a < amount || from === to)'], /note: .*move was rejected: NO/],
    [
      ['to: name, amount })', 'to: name, amount }).refine(({ from, to }) => from !== to)'],
      /note: .*(INVALID_INPUT|was skipped, since the schema of move refuses)/,
    ],
  ],
  removals: [
    [
      ['    deposit: {', '    payIn: {'],
      /the operation deposit is gone; the definition has open, payIn/,
    ],
    [
      ['{ id: name, amount }', '{ id: name, amount, note: z.string() }'],
      /Give the input the shape/,
    ],
  ],
});

/**
 * A protocol whose bug is that the primary sends a value to its backups before storing it durably.
 */
const PROTOCOL = `import { defineConfig, defineProtocol } from 'seedraft';

const stored = (records) => records.get('version') ?? 0;
export default defineConfig({
  protocol: defineProtocol({
    name: 'primary and backups',
    members: 3,
    messages: ['Copy'],
    member({ name, records, draw }) {
      let version = stored(records);
      const copies = (version) => ['n2', 'n3'].map((to) => ({ to, message: { type: 'Copy', version } }));
      return {
        state: () => version,
        step(input) {
          if (input.type === 'Request') {
            const { id, f } = input.request;
            if (name !== 'n1') return { replies: [{ request: id, refused: 'backup', ask: 'n1' }] };
            if (f !== 'write') return { replies: [{ request: id, output: version }] };
            version += 1;
            return { send: copies(version), persist: { records: { version }, tag: [id, version] } };
          }
          if (input.type === 'Persisted' && name === 'n1' && input.tag)
            return { replies: [{ request: input.tag[0] }] };
          if (input.type !== 'Receive' || !(input.message.version > version)) return undefined;
          version = input.message.version;
          return { persist: { records: { version } } };
        },
      };
    },
    rules: [{
      name: 'order',
      definition: 'No backup is ahead of n1.',
      watch: () => ({
        check: ({ members: [n1, ...backups] }) =>
          backups.some(({ records }) => stored(records) > stored(n1.records)) ? 'a backup is ahead' : true,
      }),
    }],
    workload: () => ({ next: (draw) => (draw.chance(0.5) ? { f: 'read', readOnly: true } : { f: 'write' }) }),
  }),
});
`;
const SEND_LATER = [
  'send: copies(version), persist',
  'persist',
  'return { replies: [{ request: input.tag[0] }]',
  'return { send: copies(input.tag[1]), replies: [{ request: input.tag[0] }]',
];
const STEP = '        step(input) {';

const protocol: Subject = {
  files: {
    'seedraft.config.ts': PROTOCOL,
    'scenario.yaml':
      'name: slow\nworkload: { for: 1s }\nfaults: [{ at: 100ms, disk-slow: n1, for: 800ms }]\n',
  },
  bug: /a backup is ahead/,
  holds:
    /The test holds the steps.*on \d+ seeds;[\s*]+10[\s*]+of[\s*]+them[\s*]+failed.*deliver n1->n\d Copy#0/s,
  unrelated: [
    [
      "['Copy']",
      "['Hello', 'Copy']",
      STEP,
      `${STEP} if (input.type === 'Start') return { send: [{ to: name === 'n1' ? 'n2' : 'n1', message: { type: 'Hello' } }] };`,
    ],
    // This edit adds an earlier message of the same type, which the saved steps deliver instead.
    [
      STEP,
      `${STEP} if (input.type === 'Start' && name === 'n1') return { send: copies(version) };`,
    ],
    [STEP, `${STEP} if (input.type === 'Start') return { persist: { records: { boots: 1 } } };`],
    [
      STEP,
      `${STEP} if (input.type === 'Start' || input.type === 'Tick') return { deadline: input.at + 50 };`,
    ],
    [STEP, `${STEP} draw.integer(1, 6);`],
    ['draw.chance(0.5) ?', "draw.chance(0.2) ? { f: 'ping', readOnly: true } : draw.chance(0.5) ?"],
    ["type: 'Copy', version", "type: 'Copy', version, sender: name"],
    ["['n2', 'n3']", "['n3', 'n2']"],
    ["name: 'order'", "name: 'primary first'"],
    [
      'rules: [{',
      "rules: [{ name: 'other', definition: 'It holds.', watch: () => ({ check: () => true }) }, {",
    ],
  ],
  shifts: [['send: copies(version), persist', 'send: version > 1 ? copies(version) : [], persist']],
  fixes: [[SEND_LATER, /note: the step "deliver n1->n\d Copy#0" was skipped/]],
  removals: [
    [
      ["'Copy'", "'Replicate'"],
      /names Copy, which the protocol does not have; use one of Replicate/,
    ],
    [
      [...SEND_LATER, "'write'", "'put'"],
      /the operation write of the step .* is gone; the workload draws/,
    ],
  ],
};

/** The service counts in its memory, so after a crash it hands out its numbers again. */
const service: Subject = {
  files: {
    'server.js': `import fs from 'node:fs';
import http from 'node:http';
let last = 0;
http.createServer((request, response) => {
  if (request.url === '/next') last += 1;
  response.end(String(last));
}).listen(80);
`,
    'idle.js':
      "import http from 'node:http';\nhttp.createServer((_, response) => response.end()).listen(80);\n",
    'client.js': `import http from 'node:http';
import { operation } from 'seedraft/programs';
const get = (path) => new Promise((resolve, reject) =>
  http.get({ host: 'tickets', path, agent: false, signal: AbortSignal.timeout(100) }, (response) =>
    response.on('error', reject).on('data', (text) => resolve(Number(text)))).on('error', reject));
export default async function client() {
  await operation('take', () => get('/next'));
}
`,
    'seedraft.config.ts': `import { defineConfig, program } from 'seedraft/programs';
export default defineConfig({
  programs: { tickets: program('./server.js') },
  client: './client.js',
  always: {
    'numbers are unique': ({ operations }) => {
      const taken = operations.filter((one) => one.name === 'take' && one.outcome === 'ok');
      return new Set(taken.map((one) => one.output)).size === taken.length || 'a number was taken twice';
    },
  },
});
`,
    'scenario.yaml':
      'name: restart\nworkload: { clients: 1, rate: 20, for: 1s }\nfaults: [{ at: 300ms, crash: tickets-1, restart: 50ms }]\n',
  },
  bug: /a number was taken twice/,
  holds: /cannot be written out.*on \d+ seeds;[\s*]+10[\s*]+of[\s*]+them[\s*]+failed.*"tickets-1"/s,
  unrelated: [
    ['programs: { ', "programs: { admin: program('./idle.js'), "],
    ["'./server.js') }", "'./server.js'), mail: program('./idle.js', { instances: 2 }) }"],
    [
      "  await operation('take'",
      "  await operation('look', () => get('/last'));\n  await operation('take'",
    ],
    ["  await operation('take'", "  if (Math.random() < 0.3) return;\n  await operation('take'"],
    ['let last = 0;', "let last = 0;\nconsole.log('starting', Math.random());"],
    ['let last = 0;', 'let last = 0;\nsetInterval(() => {}, 70);'],
    ['let last = 0;', 'let last = 0;\nawait new Promise((resolve) => setTimeout(resolve, 40));'],
    ['  response.end(', "  response.setHeader('x-id', crypto.randomUUID());\n  response.end("],
    ['numbers are unique', 'no number twice'],
    ['  always: {', "  always: { 'has operations': ({ operations }) => operations.length >= 0,"],
  ],
  shifts: [
    ['let last = 0;', 'let last = 0;\nawait new Promise((resolve) => setTimeout(resolve, 400));'],
  ],
  fixes: [[['let last = 0;', 'let last = Date.now() * 1000;']]],
  removals: [
    [['tickets: program', 'numbers: program', "'tickets'", "'numbers'"], /tickets-1.*numbers-1/],
  ],
};

export const SUBJECTS: Readonly<Record<string, Subject>> = {
  tables: machine('table()', /app\.commands\.move\(/),
  'no-tables': machine('new Map()', /The test holds the calls and faults.*"f": "move"/s),
  protocol,
  service,
};
