/** Runs the example's service under kills, a full disk, a second start and a new member. */
import { randomInt } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { freePorts } from '../../node/free-ports.ts';
import { until } from '../../tools/until.ts';
import { kill, type Program, type Project } from './project.ts';

/** The files of the store stay below this, so that only SQLite is refused. */
const MAX_FILE_BYTES = 12 << 20;
const LARGE_NOTE = 'x'.repeat(200_000);
const PRINT_ROWS = `
  import Database from 'better-sqlite3';
  const database = new Database(process.argv[1], { readonly: true });
  const rows = database.prepare('SELECT name, length(note) AS note, balance FROM accounts ORDER BY 1');
  console.log(JSON.stringify(rows.all()));`;

type Row = { readonly name: string; readonly balance: number };

class Service {
  readonly members = new Map<number, Program>();
  /** The balances that each account may have. One whose opening is in doubt may also be missing. */
  readonly expected = new Map<string, readonly (number | undefined)[]>();
  acknowledged = 0;
  readonly #project: Project;
  readonly #firstPort: number;
  readonly #wrong: string[];

  constructor(project: Project, firstPort: number, wrong: string[]) {
    this.#project = project;
    this.#firstPort = firstPort;
    this.#wrong = wrong;
  }

  launch(id: number, maxFileBytes?: number, firstPort = this.#firstPort): Program {
    const env = { FIRST_PORT: `${firstPort}` };
    return this.#project.start(['service.js', `${id}`], env, maxFileBytes);
  }

  start(id: number, maxFileBytes?: number): void {
    this.members.set(id, this.launch(id, maxFileBytes));
  }

  /** Waits until the member has applied everything that was acknowledged. */
  async untilCurrent(id: number): Promise<void> {
    const details = (): string => this.members.get(id)!.output;
    await until(`an answer of member ${id}`, () => this.#ask(id, 'nobody'), details);
  }

  /** Opens an account, and adds 1 to it. */
  async write(note = ''): Promise<void> {
    const name = `account-${this.expected.size}`;
    const send = (command: object) => this.#ask(randomInt(1, 4), name, command);
    this.expected.set(name, [undefined, 0]);
    const opened = await send({ type: 'open', note });
    if (opened === null) return;
    this.expected.set(name, [0, 1]);
    const added = await send({ type: 'add', amount: 1 });
    if (added === null) return;
    this.expected.set(name, [1]);
    this.acknowledged += 1;
    if (opened.balance !== 0 || added.balance !== 1)
      this.#wrong.push(`${name} got the answers ${JSON.stringify([opened, added])}`);
  }

  async writeMore(accounts: number): Promise<void> {
    const goal = this.acknowledged + accounts;
    await until('acknowledged writes', async () => {
      await Promise.all(Array.from({ length: 8 }, () => this.write()));
      return this.acknowledged >= goal;
    });
  }

  async compare(): Promise<void> {
    let first: Row[] = [];
    // A command whose answer was lost may still be on its way.
    await until('equal databases', async () => {
      const all: Row[][] = [];
      for (const id of this.members.keys()) {
        await this.untilCurrent(id);
        const file = `data/n${id}/machine-files/accounts.db`;
        const flags = ['--no-warnings', '--input-type=module', '-e', PRINT_ROWS, file];
        all.push(JSON.parse((await this.#project.run(flags)).output));
      }
      first = all[0]!;
      return all.every((rows) => isDeepStrictEqual(rows, first));
    });
    const balances = new Map(first.map(({ name, balance }) => [name, balance]));
    for (const [name, allowed] of this.expected) {
      if (!allowed.includes(balances.get(name)))
        this.#wrong.push(`${name} has the balance ${balances.get(name)}, not ${allowed}`);
    }
  }

  async snapshot(id: number): Promise<void> {
    await until('a snapshot', async () => {
      const at = `127.0.0.1:${this.#firstPort + 10 * id + 1}`;
      const bin = 'node_modules/seedraft/packages/seedraft/bin/seedraft.js';
      return (await this.#project.run([bin, 'snapshot', '--at', at])).code === 0;
    });
  }

  /** Returns null if the outcome is unknown. */
  async #ask(id: number, name: string, command?: object): Promise<Partial<Row> | null> {
    try {
      const url = `http://127.0.0.1:${this.#firstPort + 10 * id + 2}/${name}`;
      const response = await fetch(
        url,
        command && { method: 'POST', body: JSON.stringify(command) },
      );
      const text = await response.text();
      return response.status === 503 ? null : JSON.parse(text);
    } catch {
      return null;
    }
  }
}

export async function runFaults(project: Project, kills: number, wrong: string[]) {
  const service = new Service(project, await freePorts(43), wrong);
  const { members } = service;
  service.start(1);
  service.start(2);
  service.start(3, MAX_FILE_BYTES);
  for (const id of members.keys()) await service.untilCurrent(id);

  // Its ports are free, so only the lock keeps it from the files of the running member.
  const second = service.launch(1, undefined, await freePorts(43));
  if ((await second.exited) === 0 || !/in use|locked/i.test(second.output))
    wrong.push(`a second start was not refused: ${second.output}`);

  const full = members.get(3)!;
  await until('a full disk', async () => {
    await Promise.all(Array.from({ length: 8 }, () => service.write(LARGE_NOTE)));
    return full.child.exitCode !== null;
  });
  if (!/apply threw .*(disk|I\/O).*free space/s.test(full.output))
    wrong.push(`the member with a full disk said: ${full.output}`);
  service.start(3);
  await service.untilCurrent(3);

  let killed = 0;
  const restart = async (id: number): Promise<void> => {
    await kill(members.get(id)!);
    killed += 1;
    service.start(id);
  };
  for (let round = 0; killed < kills; round += 1) {
    const id = 1 + (round % 3);
    if (round % 4 === 0) await service.snapshot(id);
    const writing = service.writeMore(40);
    await service.writeMore(8);
    await restart(id);
    await writing;
    // This kill strikes wherever the start has got to.
    if (round % 2 === 1) await restart(id);
    await service.untilCurrent(id);
  }

  service.start(4);
  await service.writeMore(40);
  await service.compare();
  await project.killAll();
  return { kills: killed, acknowledged: service.acknowledged, databases: members.size };
}
