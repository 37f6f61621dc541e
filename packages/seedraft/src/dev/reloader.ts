/**
 * Replaces the code of the member by restarting it in this process, so that a debugger stays
 * attached. New indexes and versions then take the same path as in a deployment.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadableApi } from '../../../api/src/dev.ts';
import { type Gateway, MemberGateway } from '../../../api/src/index.ts';
import type { TableMachine } from '../../../machine/src/index.ts';
import type { RunningNode } from '../../../node/src/index.ts';
import { type Logger, type MemberOptions, startMember } from '../../../server/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { Choice } from '../../../viewer/src/index.ts';
import type { DataFolder } from './data-folder.ts';
import { memberLog } from './log.ts';
import { migrationCodeOf } from './migration-code.ts';
import { planMigration } from './migration-plan.ts';
import {
  checkRows,
  checkRunningRows,
  loadProblem,
  lowerVersion,
  misfit,
  type Problem,
  severalMembers,
} from './problems.ts';

export interface Definition {
  readonly create: () => TableMachine;
  readonly reload: MemberOptions['reloadMachine'];
  /** The text of its module. */
  readonly bundle: string;
}

export interface Running {
  readonly node: RunningNode;
  readonly machine: TableMachine;
  readonly gateway: Gateway;
  readonly since: number;
  readonly definition: Definition;
}

interface Parts {
  readonly options: Omit<MemberOptions, 'log'>;
  readonly data: DataFolder;
  readonly api: ReloadableApi;
  readonly logger: Logger;
}

/** How many ms to wait for the member. If it is not ready by then, its own log gives the reason. */
const READY_TIMEOUT = 30_000;
export const NOT_RUNNING = 'No code is running. The terminal of the development server says why.';

/** Waits for the reload after a hard stop. If that fails, the member stops. */
export async function untilReloaded(running: Running | null): Promise<void> {
  const reloading = running?.machine.supervisor.reloading;
  if (reloading) await Promise.race([reloading, running.node.stopped]);
}

/** The methods of a Reloader must not be called concurrently. */
export class Reloader {
  running: Running | null = null;
  readonly #parts: Parts;
  /** The version backed up since the last successful load, or 0. A retry reuses that backup. */
  #copiedVersion = 0;
  /** A hard stop has struck these in a check, before any member ran them. */
  readonly #interrupted = new WeakSet<Definition>();
  /** A check of these has needed a hard stop, so their invariants are not checked again. */
  readonly #tooSlow = new WeakSet<Definition>();
  /** The machine and the log index at which `checkChangedRows` last looked. */
  #checked: { readonly machine: TableMachine; readonly index: number } | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Runs the definition, unless the rows do not fit it. Throws UsageError if no member can start.
   */
  async load(definition: Definition, chosen?: Choice): Promise<Problem | null> {
    const { api, data, logger } = this.#parts;
    const saved = definition.create();
    const { version } = saved.spec;
    const code = migrationCodeOf(saved.spec, definition.bundle);
    const done = data.migration;
    if (chosen === 'keep' && done !== null && version === data.version)
      data.setMigration(version, { ...done, hash: code.hash, isRerun: false });
    const choice =
      chosen === 'keep' ? undefined : (chosen ?? planMigration(data, version, code) ?? undefined);
    if (typeof choice === 'object') return choice;

    const onHardStop = (): void => {
      logger.warn('A check of the rows ran for too long, and was terminated by a hard stop.');
      this.#interrupted.add(definition);
      this.#tooSlow.add(definition);
    };
    const problem = choice === undefined ? this.#check(saved, onHardStop) : null;
    if (problem !== null && !problem.isWarning) return problem;
    const failure = await this.#reloadIfInterrupted(definition);
    if (failure !== null) return failure;

    const isChecked = this.running !== null && choice === undefined;
    try {
      if (choice === 'migrate')
        return await this.#migrateAgain(definition, version, code.hash, chosen === undefined);
      await this.#stopMember();
      await this.#prepareData(version, choice);
      this.#noteMigration(data.version, version, code.hash);
      if (!isChecked) return await this.#startAndCheck(definition);
      return (await this.#startMember(definition)) ?? problem;
    } finally {
      if (this.running === null) api.refuse(NOT_RUNNING);
      else {
        this.#copiedVersion = 0;
        api.serve(this.running.machine, this.running.gateway);
      }
    }
  }

  /**
   * Checks the invariants of the running code if its rows have changed. Returns null if they hold,
   * and undefined if they were not checked.
   */
  checkChangedRows(): Problem | null | undefined {
    if (this.running === null) return undefined;
    const { machine, definition } = this.running;
    const { index, version } = machine.rows.head;
    const isChecked = this.#checked?.machine === machine && this.#checked.index === index;
    if (isChecked || version !== machine.spec.version || this.#tooSlow.has(definition))
      return undefined;
    this.#checked = { machine, index };
    if (machine.spec.invariants.size === 0) return null;
    return checkRunningRows(definition.create(), machine, this.#onHardStopWhileRunning);
  }

  readonly #onHardStopWhileRunning = (): void => {
    const { machine, definition } = this.running!;
    this.#tooSlow.add(definition);
    machine.supervisor.onHardStop?.(null);
  };

  async stop(): Promise<void> {
    await this.#stopMember();
    this.#parts.api.refuse(NOT_RUNNING);
  }

  /** The check reads the rows through a member, so it follows the start if none had these rows. */
  async #startAndCheck(definition: Definition, isMigrated = false): Promise<Problem | null> {
    const refusal = await this.#startMember(definition);
    if (refusal !== null) return refusal;
    const found = this.#check(definition.create(), this.#onHardStopWhileRunning, isMigrated);
    if (found !== null && !found.isWarning) await this.#stopMember();
    return found;
  }

  /** If the edited `migrate` fails, the last good code goes on with its own rows. */
  async #migrateAgain(
    definition: Definition,
    version: number,
    hash: string,
    isUnasked: boolean,
  ): Promise<Problem | null> {
    const { data, logger } = this.#parts;
    const lastGood = this.running?.definition;
    await this.#stopMember();
    const isRerun = isUnasked && version === data.version;
    const aside = await data.switchTo(version, hash);
    this.#copiedVersion = 0;
    const from = data.version;
    this.#noteMigration(from, version, hash, isRerun);
    let problem: Problem | null;
    try {
      problem = await this.#startAndCheck(definition, from < version && lastGood !== undefined);
    } finally {
      if (this.running === null) data.switchBack(aside);
    }
    if (this.running !== null) {
      const effect =
        from < version
          ? `the migration runs again on the rows of version ${from}`
          : 'dev has returned to the rows that this code had before';
      logger.info(
        `migrate or its version has changed, so ${effect}. The previous rows are kept in ${aside}`,
      );
      return problem;
    }
    if (lastGood !== undefined) await this.#startMember(lastGood);
    return problem;
  }

  #noteMigration(from: number, version: number, hash: string, isRerun = false): void {
    const { data } = this.#parts;
    if (from > 0 && from < version)
      data.setMigration(version, { from, hash, hasCommands: false, isRerun });
  }

  /** The note is written before the command, so that it survives a kill. */
  #noteFirstCommand({ executor }: TableMachine): void {
    const { data } = this.#parts;
    const { around } = executor;
    const { version } = executor.spec;
    let isNoted = false;
    executor.around = (task, run) => {
      if (!isNoted && task.kind === 'command' && task.mode === 'write') {
        const done = data.migrationTo(version);
        if (done?.hasCommands === false) data.setMigration(version, { ...done, hasCommands: true });
        isNoted = true;
      }
      return around(task, run);
    };
  }

  /**
   * The version of imported rows is known only once their log is applied. The first evaluation
   * comes after that, and switches to the new version.
   */
  #createForImport({ create, bundle }: Definition): TableMachine {
    const machine = create();
    const { evaluation, spec } = machine;
    const { evaluate } = evaluation;
    evaluation.evaluate = (proposals, context) => {
      evaluation.evaluate = evaluate;
      const { hash } = migrationCodeOf(spec, bundle);
      this.#noteMigration(machine.rows.head.version, spec.version, hash);
      return evaluate(proposals, context);
    };
    return machine;
  }

  async #reloadIfInterrupted(definition: Definition): Promise<Problem | null> {
    if (!this.#interrupted.has(definition)) return null;
    try {
      await definition.reload?.();
    } catch (error) {
      return loadProblem((error as Error).message);
    }
    this.#interrupted.delete(definition);
    return null;
  }

  #check(saved: TableMachine, onHardStop: () => void, isMigrated = false): Problem | null {
    const { data } = this.#parts;
    const { version } = saved.spec;
    if (data.hasOtherMembers) return severalMembers(data.current);
    if (version < data.version) return lowerVersion(version, data.version, data.hasCopy(version));
    return this.running && checkRows(saved, this.running.machine, onHardStop, isMigrated);
  }

  async #prepareData(version: number, choice: Choice | undefined): Promise<void> {
    const { data, logger } = this.#parts;
    const old = choice === 'restore' ? data.restore(version) : choice && data.setAside();
    if (old) logger.info(`the previous rows are kept in ${old}`);
    if (choice !== undefined) this.#copiedVersion = 0;
    if (data.isImported) logger.info(`a copy of these rows is kept in ${await data.keepCopy()}`);
    const stored = data.version;
    if (stored === 0 || version <= stored || stored === this.#copiedVersion) return;
    logger.info(
      `the rows of version ${stored} are kept in ${await data.keepCopy()}. A migration runs only once. To return to those rows, write version: ${stored} again`,
    );
    this.#copiedVersion = stored;
  }

  async #stopMember(): Promise<void> {
    await this.#parts.api.pause();
    const { running } = this;
    this.running = null;
    if (running === null) return;
    // Without a snapshot, each reload would replay the same log entries.
    await running.node.request({ type: 'Snapshot' });
    await untilReloaded(running);
    await running.node.stop();
    this.#parts.data.version = running.machine.rows.head.version;
  }

  async #startMember(definition: Definition): Promise<Problem | null> {
    const { options, data, api, logger } = this.#parts;
    const { isImported } = data;
    const own = {
      ...options,
      machine: isImported ? () => this.#createForImport(definition) : definition.create,
      reloadMachine: definition.reload,
      continuesAfterHardStop: definition.reload === undefined,
      log: memberLog(logger),
    };
    let member = await startMember(own);
    // A restored directory has a cluster name of its own.
    if (!member.ok && member.code === 'IDENTITY_MISMATCH')
      member = await startMember({ ...own, start: { how: 'existing' } });
    if (!member.ok) {
      if (member.code !== 'IDENTITY_MISMATCH')
        throw new UsageError(`${member.code}: ${member.sentence}`);
      return misfit(
        member.sentence.replace(/ To run th.*/, ''),
        member.sentence.includes('belongs to another definition without a name')
          ? 'To keep the rows, keep the earlier tables and commands until this version runs, or list the tables under renamed or removed.'
          : 'To keep the rows, give the definition its earlier name.',
      );
    }
    const { node } = member;
    const machine = member.machine as TableMachine;
    this.#noteFirstCommand(machine);
    this.running = {
      node,
      machine,
      gateway: new MemberGateway(node),
      since: Date.now(),
      definition,
    };
    void node.stopped.then(() => {
      if (this.running?.node !== node) return;
      this.running = null;
      api.refuse(NOT_RUNNING);
    });

    const deadline = performance.now() + READY_TIMEOUT;
    while (this.running !== null && !isSettled(node) && performance.now() < deadline)
      await sleep(5);
    if (this.running === null) return misfit((await node.stopped).sentence, 'Save again to retry.');
    data.version = machine.rows.head.version;
    if (isImported && data.migration !== null) await data.keepImportedAs(data.migration.from);
    return null;
  }
}

/** Whether the member has applied its log and reached its version, or cannot reach it. */
function isSettled(node: RunningNode): boolean {
  const { role, lastIndex, appliedIndex, rows, machine } = node.status({ digest: false });
  if (rows!.dryRun?.status === 'failed') return true;
  return role === 'leader' && appliedIndex === lastIndex && rows!.version >= machine!.version;
}
