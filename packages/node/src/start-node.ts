/**
 * Starts a member from its options, or returns a refusal. After a refusal nothing stays open or
 * locked.
 */

import { faultOfStoringNode } from '../../basics/src/index.ts';
import {
  BREACHES,
  type StateMachine,
  unwrapped,
  whyNameRefused,
  whySchemasRefused,
} from '../../replica/src/index.ts';
import { validateNewMember } from './join/advertised-addresses.ts';
import { findCluster, type Joining } from './join/join.ts';
import { openMember } from './join/open-member.ts';
import { Member } from './node.ts';
import { joiningOf, NodeEnvironment } from './node-environment.ts';
import type { RunningNode } from './running-node.ts';
import { earlierDivergence, stopReasonOf } from './runtime/fatal-error.ts';
import { type NodeOptions, resolveOptions, type Settings } from './settings/options.ts';
import type { OpenedStorage, StartCode, StorageRefusal } from './storage/storage.ts';

export type Starting =
  | { readonly ok: true; readonly node: RunningNode }
  | ({ readonly ok: false } & Omit<StorageRefusal, 'outcome'>);

export async function startNode(options: NodeOptions): Promise<Starting> {
  const fault = faultOfStoringNode();
  if (fault !== null) return { ok: false, code: 'UNSAFE_NODE', sentence: fault };
  const settings = resolveOptions(options);
  if (Array.isArray(settings)) {
    return { ok: false, code: 'INVALID_OPTIONS', sentence: settings.join(' ') };
  }

  try {
    const starting = new StartingNode(options, settings as Settings);
    const failure = await starting.run();
    if (failure === null) return { ok: true, node: starting.node as RunningNode };
    const { code, sentence, cause } = failure;
    return { ok: false, code, sentence, ...(cause && { cause }) };
  } catch (thrown) {
    const { code, sentence } = stopReasonOf(thrown);
    // Codes of failed writes cannot occur, because nothing is written before the member runs.
    return { ok: false, code: code as StartCode, sentence };
  }
}

/** A second member would apply its log on top of the state that such a machine has already. */
const usedMachines = new WeakSet<StateMachine>();

class StartingNode {
  readonly #environment: NodeEnvironment;
  node: Member | null = null;
  #opened: OpenedStorage | null = null;
  #failed: string | null = null;

  constructor(options: NodeOptions, settings: Settings) {
    this.#environment = new NodeEnvironment(options, settings);
  }

  /**
   * Starts the member, which is then in `node`. Returns the refusal if that fails, and otherwise
   * null.
   */
  async run(): Promise<StorageRefusal | null> {
    try {
      return await this.#start();
    } finally {
      if (this.node === null) {
        this.#environment.close();
        await this.#environment.closeMachine();
        await this.#opened?.close();
      }
    }
  }

  async #start(): Promise<StorageRefusal | null> {
    const environment = this.#environment;
    const { signal, state } = environment.options;
    if (typeof environment.machine?.apply !== 'function') return NOT_A_MACHINE;
    if (usedMachines.has(unwrapped(environment.machine))) return MACHINE_WAS_USED;
    if (state === 'disk' && environment.machine.disk === undefined) return NOT_FOR_DISKS;
    const sentence =
      whyNameRefused(environment.machine) ??
      whySchemasRefused(environment.machine, environment.options.servesHttp);
    if (sentence !== null) return { outcome: 'refused', code: 'INVALID_OPTIONS', sentence };

    if (environment.supervisor !== null && environment.options.skipEntries?.length)
      return NOTHING_TO_SKIP;

    const opened = await this.#open();
    if (opened.outcome === 'refused') return signal?.aborted ? INTERRUPTED : opened;
    this.#opened = opened;

    const isUnreadable =
      opened.recovered.rows !== undefined && environment.machine.disk === undefined;
    if (isUnreadable) return IS_ON_DISK;
    const diverged = earlierDivergence(environment.options.directory, opened.identity);
    if (diverged !== null)
      return { outcome: 'refused', code: 'STATE_DIVERGED', sentence: diverged };
    const unopened = await environment.openMachine().catch(cannotOpen);
    if (unopened) return unopened;
    if (signal?.aborted) return INTERRUPTED;
    const refusal = await environment.listen();
    if (refusal !== null) return signal?.aborted ? INTERRUPTED : refusal;
    if (this.#failed !== null) return storeFailed(this.#failed);

    usedMachines.add(unwrapped(environment.machine));
    const node = new Member(environment, opened);
    this.node = node;
    if (state === 'disk' || opened.recovered.rows === undefined) return null;

    // The state was on disk. Whether it fits into memory becomes known only while it is read.
    const stopReason = await Promise.race([node.loaded, node.stopped]);
    if (stopReason?.code !== 'STATE_TOO_LARGE') return null;
    return { outcome: 'refused', code: stopReason.code, sentence: stopReason.sentence };
  }

  #open(): Promise<OpenedStorage | StorageRefusal> {
    const { options, inbox, storage } = this.#environment;
    const { directory, start } = options;
    return openMember({
      directory,
      addressError: validateNewMember(options),
      start,
      storage,
      inbox,
      onFailure: (message, code = 'STORE_FAILED') => {
        this.#failed = message;
        this.node?.fail({ code, sentence: message }, null);
      },
      joining: () => this.#joining(),
      findCluster: () => findCluster(joiningOf(this.#environment)),
    });
  }

  async #joining(): Promise<Joining | StorageRefusal> {
    const refusal = await this.#environment.listen();
    return refusal ?? joiningOf(this.#environment);
  }
}

/** Every later entry would fail its base check. */
const NOTHING_TO_SKIP: StorageRefusal = {
  outcome: 'refused',
  code: 'INVALID_OPTIONS',
  sentence:
    'The log entries of a definition with tables hold changed rows instead of commands, and cannot be skipped: leave out --skip-entries (skipEntries of createNode).',
};

const NOT_A_MACHINE: StorageRefusal = {
  outcome: 'refused',
  code: 'INVALID_OPTIONS',
  sentence:
    'machine: the state machine has no method `apply`. The function must return the state machine itself, not nothing and not a promise: () => new Machine().',
};

const NOT_FOR_DISKS: StorageRefusal = {
  outcome: 'refused',
  code: 'INVALID_OPTIONS',
  sentence:
    "state: 'disk' needs a state machine with `disk` (MachineOnDisk). Add the property `disk` to the state machine, or leave out the option `state`.",
};

const IS_ON_DISK: StorageRefusal = {
  outcome: 'refused',
  code: 'INVALID_OPTIONS',
  sentence:
    'The state of this member is on disk, and this state machine cannot read it, since it has no `disk`. Start the member with the state machine that wrote it.',
};

const INTERRUPTED: StorageRefusal = {
  outcome: 'refused',
  code: 'INTERRUPTED',
  sentence:
    'Stopped by a signal during the start. You can start the member again with the same command.',
};

const MACHINE_WAS_USED: StorageRefusal = {
  outcome: 'refused',
  code: 'INVALID_OPTIONS',
  sentence: `${BREACHES.sameMachine}, as in machine: () => new Bank().`,
};

function cannotOpen(thrown: Error): StorageRefusal {
  const sentence = `The state machine cannot open its directory: ${thrown.message}. If the disk is full, free space, and start again.`;
  return storeFailed(sentence);
}

function storeFailed(message: string): StorageRefusal {
  return { outcome: 'refused', code: 'STORE_FAILED', sentence: message };
}
