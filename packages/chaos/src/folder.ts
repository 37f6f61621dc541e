/**
 * The folder of a run against real processes. It always contains the plan and the clients' history,
 * so that anyone can check it again; logs and data directories (with the members' last-stop
 * reports) are kept after a failure, or on request.
 */

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Plan } from '../../../sim/src/index.ts';
import { type HistoryEvent, printHistory } from '../../check/src/index.ts';
import { hasSecret, maskedValue, UsageError, writeProblem } from '../../support/src/index.ts';
import { createFolder, runFolderName } from '../../testbed/src/index.ts';
import { splitHistory } from './check.ts';

export class ChaosFolder {
  readonly path: string;
  readonly data: string;
  /** The history files that were written, each with the model that checks it. */
  readonly histories: { readonly file: string; readonly model: 'kv' | 'ring' }[] = [];
  readonly #ownsData: boolean;

  /**
   * Creates the folder, or throws UsageError. `data` is the parent of the members' data
   * directories, if they are to be outside this folder.
   */
  constructor(parent: string, plan: Plan, data: string | null) {
    try {
      this.path = createFolder(parent, runFolderName(plan.scenario, plan.seed));
      this.data = data ?? path.join(this.path, 'data');
      this.#ownsData = data === null;
      mkdirSync(this.data, { recursive: true });
      this.#write('plan.json', `${JSON.stringify(plan, null, 1)}\n`);
    } catch (error) {
      throw new UsageError(`the run folder below ${parent} ${writeProblem(error)}.`);
    }
  }

  get logs(): string {
    return path.join(this.path, 'logs');
  }

  writeHistory(events: readonly HistoryEvent[]): void {
    const { store, ring } = splitHistory(events);
    this.#writeOne('history', store, 'kv');
    if (ring.length > 0) this.#writeOne('ring-history', ring, 'ring');
  }

  writeEvents(name: string, given: readonly HistoryEvent[]): void {
    const events = maskedValue(given);
    this.#write(`${name}.json`, printHistory(events, 'json'));
    this.#write(`${name}.edn`, printHistory(events, 'edn'));
  }

  #writeOne(name: string, events: readonly HistoryEvent[], model: 'kv' | 'ring'): void {
    this.writeEvents(name, events);
    this.histories.push({ file: path.join(this.path, `${name}.json`), model });
  }

  writeEnd(result: Record<string, unknown>, story: readonly string[]): void {
    this.#write('story.txt', `${maskedValue(story).join('\n')}\n`);
    this.#write('result.json', `${JSON.stringify(maskedValue(result), null, 1)}\n`);
  }

  /** Deletes logs and data, which a run that passed does not need. */
  dropEvidence(): void {
    rmSync(this.logs, { recursive: true, force: true });
    if (this.#ownsData) rmSync(this.data, { recursive: true, force: true });
  }

  /** Deletes the members' data if it is in this folder and holds a secret. Returns whether it did. */
  dropSecretData(): boolean {
    if (!this.#ownsData) return false;
    const holdsSecret = readdirSync(this.data, { recursive: true, withFileTypes: true }).some(
      (one) => one.isFile() && hasSecret(readFileSync(path.join(one.parentPath, one.name))),
    );
    if (holdsSecret) rmSync(this.data, { recursive: true, force: true });
    return holdsSecret;
  }

  #write(name: string, text: string): void {
    writeFileSync(path.join(this.path, name), text);
  }
}
