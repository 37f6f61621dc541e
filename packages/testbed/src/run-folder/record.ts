/**
 * The format of run folders, which contain everything needed to replay a run exactly and to verify
 * it. Files: run.json (scenario, verdict, identity, checksums of the other files and of itself),
 * plan.json, choices.bin (16 bytes per event), history.ndjson, and config.mjs with the bundled
 * config, if there was one, beside its source map. run.json is written last, by a rename: a folder without it, or whose
 * files do not match it, is incomplete, and is refused.
 */
import { createHash } from 'node:crypto';
import type { FindingIdentity, RunResult } from '../../../../sim/src/index.ts';
import type { BuildIdentity } from '../../../support/src/index.ts';

export const RUN_FOLDER_FORMAT = 1;

export const RECORD_FILE = 'run.json';

/** All files but run.json and config.mjs. */
export const RUN_FILES = ['plan.json', 'choices.bin', 'history.ndjson'] as const;
export type RunFile = (typeof RUN_FILES)[number];

/** The files of the project that programs read. */
export const PROJECT_FILE = 'project.json.gz';
/** The versions of real servers, and their replies, which take their place in a replay. */
export const SERVERS_FILE = 'servers.json';
export const REPLIES_FILE = 'replies.bin';
/** The page of a run, for a browser. */
export const REPORT_FILE = 'report.html';
/** The bundled config. */
export const SAVED_CONFIG_FILE = 'config.mjs';

/** Size of an event in the choice log, in bytes. */
export const CHOICE_BYTES = 16;

export interface RunRecord extends Pick<RunResult, 'verdict' | 'rule' | 'hash' | 'events'> {
  readonly format: number;
  readonly identity: BuildIdentity;
  readonly scenario: string;
  /** The scenario as given to `seedraft run`: a file, or the name of a shipped scenario. */
  readonly source: string;
  readonly seed: string;
  /** The hash of the bundled config, or null for the built-in system. */
  readonly config: string | null;
  /** The file of that config, for printed commands. */
  readonly configFile?: string;
  /** The commit of that file's repository. It ends in `+` if tracked files were changed. */
  readonly commit?: string;
  /** The version of Node that ran the programs. Absent if the run does not depend on it. */
  readonly node?: string;
  /** Which of the run's findings was saved. Absent if the run has none. */
  readonly finding?: FindingIdentity;
  /** The hashes of the files with secrets that the run has read, if any (secret-files.ts). */
  readonly secretFiles?: Readonly<Record<string, string>>;
  readonly sentence: string | null;
  readonly simulatedMicros: number;
  /** SHA-256 of each other file, by name. */
  readonly files: Readonly<Record<string, string>>;
}

export const sha256 = (bytes: string | Uint8Array): string =>
  createHash('sha256').update(bytes).digest('hex');

/** The text of run.json: the record, followed by its checksum. */
export function encodeRecord(record: RunRecord): string {
  return `${JSON.stringify({ ...record, checksum: checksumOf(record) }, null, 2)}\n`;
}

/** Hashes the values in their order, so the formatting of the file does not matter. */
export function checksumOf(record: object): string {
  return sha256(JSON.stringify(record));
}

/** The choice log as little-endian bytes. */
export function choiceBytes(words: Int32Array | undefined): Uint8Array {
  const bytes = new Uint8Array((words?.length ?? 0) * 4);
  const view = new DataView(bytes.buffer);
  words?.forEach((word, n) => {
    view.setInt32(n * 4, word, true);
  });
  return bytes;
}
