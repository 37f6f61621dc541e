/**
 * Replaces the code of the member by restarting it in this process, so that a debugger stays
 * attached. New indexes and versions then take the same path as in a deployment.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Gateway, MemberGateway } from 'seedraft/api';
import type { RunningNode } from 'seedraft/node';
import type { ReloadableApi } from '#api/dev';
import type { TableMachine } from '#machine';
import type { MemberOptions } from '#server/member-options';
import type { Logger } from '#server/serve/log';
import { startMember } from '#server/start-member';
import { UsageError } from '#support/exit-codes';
import type { Choice } from '#viewer';
import type { DataFolder } from './data-folder.ts';
import { memberLog } from './log.ts';
import { checkRows, lowerVersion, misfit, type Problem } from './problems.ts';

export type Definition = () => TableMachine;

export interface Running {
  readonly node: RunningNode;
  readonly machine: TableMachine;
  readonly gateway: Gateway;
  readonly since: number;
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

/** The methods of a Reloader must not be called concurrently. */
export class Reloader {
  running: Running | null = null;
  readonly #parts: Parts;
  /** The version backed up since the last successful load, or 0. A retry reuses that backup. */
  #copiedVersion = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /**
   * Runs the definition, unless the rows do not fit it. Throws UsageError if no member can start.
   */
  async load(definition: Definition, choice?: Choice): Promise<Problem | null> {
    const { api } = this.#parts;
    const saved = definition();
    const problem = choice === undefined ? this.#check(saved) : null;
    if (problem !== null && !problem.isWarning) return problem;

    const isChecked = this.running !== null && choice === undefined;
    try {
      await this.#stopMember();
      this.#prepareData(saved.spec.version, choice);
      const refusal = await this.#startMember(definition);
      if (refusal !== null || isChecked) return refusal ?? problem;
      // The check reads the rows through a member, and none was running until now.
      const found = this.#check(saved);
      if (found !== null && !found.isWarning) await this.#stopMember();
      return found;
    } finally {
      if (this.running === null) api.refuse(NOT_RUNNING);
      else {
        this.#copiedVersion = 0;
        api.serve(this.running.machine, this.running.gateway);
      }
    }
  }

  async stop(): Promise<void> {
    await this.#stopMember();
    this.#parts.api.refuse(NOT_RUNNING);
  }

  #check(saved: TableMachine): Problem | null {
    const { data } = this.#parts;
    const { version } = saved.spec;
    if (version < data.version) return lowerVersion(version, data.version, data.hasCopy(version));
    return this.running && checkRows(saved, this.running.machine);
  }

  #prepareData(version: number, choice: Choice | undefined): void {
    const { data, logger } = this.#parts;
    const old = choice && data.setAside();
    if (old) logger.info(`the previous rows are kept in ${old}`);
    if (choice === 'restore') data.restore(version);
    if (choice !== undefined) this.#copiedVersion = 0;
    const stored = data.version;
    if (stored === 0 || version <= stored || stored === this.#copiedVersion) return;
    logger.info(
      `the rows of version ${stored} are kept in ${data.keepCopy()}. A migration runs once: to return to them, write version: ${stored} again`,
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
    await running.node.stop();
    this.#parts.data.version = running.machine.rows.head.version;
  }

  async #startMember(definition: Definition): Promise<Problem | null> {
    const { options, data, api, logger } = this.#parts;
    const member = await startMember({ ...options, machine: definition, log: memberLog(logger) });
    if (!member.ok) {
      if (member.code !== 'IDENTITY_MISMATCH')
        throw new UsageError(`${member.code}: ${member.sentence}`);
      return misfit(
        member.sentence.replace(/ Start it with .*/, ''),
        'To keep the rows, give the definition its earlier name.',
      );
    }
    const { node } = member;
    const machine = member.machine as TableMachine;
    this.running = { node, machine, gateway: new MemberGateway(node), since: Date.now() };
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
    return null;
  }
}

/** Whether the member has applied its log and reached its version, or cannot reach it. */
function isSettled(node: RunningNode): boolean {
  const { role, lastIndex, appliedIndex, rows, machine } = node.status({ digest: false });
  if (rows!.dryRun?.status === 'failed') return true;
  return role === 'leader' && appliedIndex === lastIndex && rows!.version >= machine!.version;
}
