/** Reports the work that a member holds back because it has ended an earlier process. */
import type { Work } from '../../../replica/src/index.ts';
import type { HostClock } from '../runtime/clock.ts';
import type { EventLog } from '../runtime/events.ts';
import type { Problems } from '../runtime/problems.ts';
import { describeCode } from '../runtime/user-code.ts';

/** Held work asks again sooner than this many ms, unless it is gone. */
const GONE_AFTER = 15_000;

interface Context {
  readonly clock: HostClock;
  readonly problems: Problems;
  readonly log: EventLog;
}

interface Held {
  readonly work: Work;
  readonly key: string;
  at: number;
  isLogged: boolean;
}

export class HeldWorkReport {
  readonly #context: Context;
  readonly #file: string;
  readonly #held = new Map<string, Held>();

  /** `file` is the one that lists the work. */
  constructor(context: Context, file: string) {
    this.#context = context;
    this.#file = file;
    context.problems.watch('WORK_HELD_BACK', () => this.#check());
  }

  /** A hard stop may interrupt this, so the report follows later. */
  note({ kind, name, item }: Work, key: string): void {
    const at = this.#context.clock.now();
    const held = { work: { kind, name, item }, key, at, isLogged: false };
    this.#held.getOrInsert(`${kind} ${name} ${item}`, held).at = at;
  }

  /** Problems are shown to anyone, so a key is only in the log, and in the `rowKey` for clients. */
  #check(): ReadonlyMap<string, string> {
    const { clock, problems, log } = this.#context;
    const messages = new Map<string, string>();
    for (const [id, held] of this.#held) {
      if (clock.now() - held.at > GONE_AFTER) {
        this.#held.delete(id);
        continue;
      }
      const { work, key } = held;
      const handler = describeCode(work.kind, work.name);
      const [subject, message] = [`${work.kind} ${work.name}`, this.#describe(work, handler)];
      messages.set(subject, message);
      problems.raise('WORK_HELD_BACK', subject, message, key || undefined);
      if (held.isLogged || key === '') continue;
      held.isLogged = true;
      const sentence = `${handler} is held back for ${key} (WORK_HELD_BACK).`;
      log({ type: 'MachineFailed', handler: `${handler}, held back`, sentence });
    }
    return messages;
  }

  #describe(work: Work, handler: string): string {
    const [what, remedy] = stepsFor(work);
    return `${handler} was running when this member's process ended, so the member holds ${what} back, and serves everything else. It tries again after some minutes, or as soon as you delete ${this.#file}. Unless the host has failed, first correct the code${remedy}.`;
  }
}

function stepsFor({ kind, item }: Work): [what: string, remedy: string] {
  const named = "`npx seedraft status` and this member's log have";
  if (kind === 'query')
    return ['one live query', `, or the rows that it reads. ${named} its input`];
  if (kind === 'effect' || kind === 'command')
    return [
      'one effect',
      `, or delete the effect: \`npx seedraft effects drop KEY\`. ${named} its key`,
    ];
  if (item === '')
    return [kind === 'dry run' ? 'it' : 'the whole timer', ', or the rows that it reads'];
  return [
    'one row',
    `, or delete or correct the row, with a command of yours or \`npx seedraft rows import TABLE FILE\`. ${named} its key`,
  ];
}
