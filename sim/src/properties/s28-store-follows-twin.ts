/**
 * S28, the key-value store answers like its twin. Members that make the same mistake agree with each other, and the models of linearizability know only
 * a few commands. So where clients send any command, the log is also applied to a slow and obvious store. Counted: commands that were compared.
 */
import type { Entry, Index } from 'seedraft/core';
import { type KvChange, type KvCommand, KvMachine, type KvResult } from 'seedraft/kv';
import { BATCH, COMMAND, decodeEnvelope } from 'seedraft/replica';
import { Twin, withoutReasons } from './kv-twin.ts';
import { put } from './ledger.ts';
import { type Hooks, Rule, type RuleDefinition } from './rule.ts';
import { isEqual } from './s18-exactly-once.ts';
import type { MemberShadow } from './shadow.ts';

type Change = Twin['changes'][number];

const WATCHED = { namespace: 'any', prefix: 'a' };

export class StoreFollowsTwin extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S28',
    name: 'The store answers like its twin',
    definition:
      'The built-in key-value store answers every command, and tells its watchers of every change, as a slow and obvious store does.',
    antecedent: 'commands compared with the twin, in workloads with any command',
    catches: ['RING-REVISION'],
  };
  readonly #twin = new Twin();
  #applied: Index = 0;
  /** By index: what watchers must hear. */
  readonly #changes: (readonly Change[] | undefined)[] = [];
  /** What the present entry of a member has told its watcher. */
  readonly #news = new Map<MemberShadow, Change[]>();

  onBoot(shadow: MemberShadow): void {
    this.#watch(shadow);
  }

  onRestore(shadow: MemberShadow): void {
    this.#watch(shadow);
  }

  onReset(shadow: MemberShadow): void {
    this.#watch(shadow);
  }

  onApply(shadow: MemberShadow, entry: Entry, result: unknown): void {
    if (!this.#judges(shadow)) return;
    if (entry.index === this.#applied + 1) {
      this.#applied = entry.index;
      if (entry.kind === 'command') this.#apply(shadow, entry, result);
      put(this.#changes, entry.index, inOrder(this.#twin.changes.splice(0).filter(isWatched)));
    }
    const heard = this.#news.get(shadow)?.splice(0);
    const expected = this.#changes[entry.index]?.filter(
      ({ kind }) => kind !== 'conflict' || hearsConflicts(shadow),
    );
    if (heard === undefined || expected === undefined || isEqual(inOrder(heard), expected)) return;
    throw this.violation(
      `${shadow.name} tells a watcher ${brief(heard)} at index ${entry.index}, but must tell ${brief(expected)}`,
    );
  }

  #judges({ view }: MemberShadow): boolean {
    return !!this.ledger.world.plan.workload.mix.any && view.machine?.constructor === KvMachine;
  }

  /** The others must work without watchers. */
  #watch(shadow: MemberShadow): void {
    if (!this.#judges(shadow) || shadow.id % 2 === 0) return;
    const news: Change[] = [];
    this.#news.set(shadow, news);
    const query = [
      'watch',
      WATCHED.namespace,
      WATCHED.prefix,
      { conflicts: hearsConflicts(shadow) },
    ];
    shadow.view.machine!.watch!(query, (_, change) => {
      const { kind, namespace, key, item } = change as KvChange;
      news.push({ kind, namespace, key, item });
    });
  }

  #apply({ name, view }: MemberShadow, entry: Entry, result: unknown): void {
    const { index } = entry;
    const time = view.replica!.clusterTime;
    this.#twin.onTime(time);
    const { kind, sessionId, body } = decodeEnvelope(entry);
    if (kind !== COMMAND && kind !== BATCH) return;
    const outcome = this.ledger.sessions[index];
    if (sessionId !== 0 && outcome?.kind !== 'executed') return;
    const answers = (kind === BATCH ? result : [result]) as readonly KvResult[];
    for (const [place, command] of ((kind === BATCH ? body : [body]) as KvCommand[]).entries()) {
      const told = withoutReasons(answers[place]!);
      // The client knows whether it was malformed.
      if (told.status === 'refused' && told.code === 'BAD_COMMAND') continue;
      this.checks += 1;
      const expected = this.#twin.apply(command, index, time, told);
      if (isEqual(told, expected)) continue;
      throw this.violation(
        `${name} answers ${brief(command)} at index ${index} with ${brief(told)}, but must answer ${brief(expected)}`,
      );
    }
  }
}

const hearsConflicts = ({ id }: MemberShadow): boolean => id % 4 === 1;

function isWatched({ kind, namespace, key }: Change): boolean {
  return namespace === WATCHED.namespace && (kind === 'flush' || key.startsWith(WATCHED.prefix));
}

/** Keys that expire together do so in any order. */
function inOrder(changes: Change[]): Change[] {
  return changes.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
}

function brief(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length > 300 ? `${text.slice(0, 300)}...` : text;
}
