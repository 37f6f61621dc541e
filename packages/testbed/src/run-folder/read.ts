/**
 * Reads run folders. A replay needs exactly the build that recorded the run; running its plan again
 * does not. Incomplete or edited folders are refused.
 */

import { existsSync, statSync } from 'node:fs';
import path from 'node:path';
import { isUsersSystem, type Plan, type RunResult } from '../../../../sim/src/index.ts';
import { isFields } from '../../../codec/src/index.ts';
import type { Bundle } from '../../../support/src/index.ts';
import {
  buildIdentity,
  commandLine,
  readInput,
  shellWord,
  shownPath,
  UsageError,
  withCredentials,
  withSlashes,
} from '../../../support/src/index.ts';
import { readPlan } from './plan-file.ts';
import {
  CHOICE_BYTES,
  checksumOf,
  RECORD_FILE,
  REPLIES_FILE,
  REPORT_FILE,
  RUN_FILES,
  RUN_FOLDER_FORMAT,
  type RunFile,
  type RunRecord,
  SAVED_CONFIG_FILE,
  sha256,
} from './record.ts';
import { compareSecretFiles, decrypt } from './secret-files.ts';
import { trappedCallText } from './trapped-call.ts';

/** The contents of a folder for running its plan again. */
export interface RecordedRun {
  readonly record: RunRecord;
  readonly plan: Plan;
  /** Describes the build that recorded it, or null if this build did. */
  readonly otherBuild: string | null;
}

/** A recorded run: its metadata, its plan and its events. */
export interface RunFolder {
  readonly record: RunRecord;
  readonly plan: Plan;
  readonly choices: Uint8Array;
}

const MAX_MEBIBYTES = 512;

type ConfigHere = Pick<Bundle, 'file' | 'hash' | 'attachments'> | null;

/**
 * Reads a run folder for a replay. Throws UsageError if a file is missing or changed, or if another
 * build or config recorded the run. The config of a protocol may differ.
 */
export function readRunFolder(folder: string, config: ConfigHere = null): RunFolder {
  const fields = readFields(folder);
  assertSameBuild(folder, fields, config);
  const record = verifiedRecord(folder, fields);
  const parts = readParts(folder, record);
  const key = keyOfSecretFiles(folder, record, config, 'replay');
  assertSameConfig(folder, record, parts.plan, config, 'replay');
  assertSameNode(folder, record, config);
  useReplies(folder, record, parts.plan, config, key);
  return { record, ...parts };
}

/**
 * Reads a run folder for running its plan again, whichever build recorded it. If another build did,
 * the config may have changed too. Throws UsageError, whose advice names `command`.
 */
export function readRecordedRun(
  folder: string,
  config: ConfigHere = null,
  command = 'replay',
): RecordedRun {
  const fields = readFields(folder);
  const record = verifiedRecord(folder, fields);
  const otherBuild = describeOtherBuild(fields);
  const { plan } = readParts(folder, record);
  // Another build would ask the servers something else, so their replies are of no use.
  if (otherBuild !== null) return { record, plan, otherBuild };
  const key = keyOfSecretFiles(folder, record, config, command);
  assertSameConfig(folder, record, plan, config, command);
  useReplies(folder, record, plan, config, key);
  return { record, plan, otherBuild };
}

function useReplies(
  folder: string,
  record: RunRecord,
  plan: Plan,
  config: ConfigHere,
  key: Buffer | null,
): void {
  if (record.files[REPLIES_FILE] === undefined || config?.attachments === undefined) return;
  const stored = verifiedPart(folder, REPLIES_FILE, record);
  config.attachments.useReplies(plan, key === null ? stored : decrypt(stored, key));
}

/** Throws UsageError if this build recorded the folder with other secrets than the project has. */
export function assertSameSecrets(folder: string, config: ConfigHere, command: string): void {
  if (!existsSync(path.join(folder, RECORD_FILE))) return;
  const fields = readFields(folder);
  if (describeOtherBuild(fields) === null)
    keyOfSecretFiles(folder, verifiedRecord(folder, fields), config, command);
}

/**
 * Returns the key that the run's files with secrets give, or null if the run has read none. Throws
 * UsageError unless the project has the recorded version of each.
 */
function keyOfSecretFiles(
  folder: string,
  record: RunRecord,
  here: ConfigHere,
  command: string,
): Buffer | null {
  if (record.secretFiles === undefined) return null;
  const found = compareSecretFiles(record.secretFiles, record.hash, here?.file);
  if ('key' in found) return found.key;

  const file = shownPath(found.file);
  const problem = found.isMissing ? `${file}, which is missing here` : `another version of ${file}`;
  const again = commandLine(command, folder, ...configWords(here?.file));
  const page = path.join(folder, REPORT_FILE);
  throw new UsageError(
    `${folder} was recorded with ${problem}. A run folder keeps only a hash of a file with secrets. ` +
      `Put the recorded version at ${file}, then: ${again}\n` +
      `To test with the files that you have, ${freshRunAdvice(record, here)}` +
      (existsSync(page)
        ? `\nThe report of the recorded run needs no other file: ${shownPath(page)}`
        : ''),
  );
}

function readParts(folder: string, record: RunRecord): Pick<RunFolder, 'plan' | 'choices'> {
  const parts = Object.fromEntries(
    RUN_FILES.map((file) => [file, verifiedPart(folder, file, record)]),
  ) as Record<RunFile, Buffer>;
  const choices = new Uint8Array(parts['choices.bin']);
  if (choices.length !== record.events * CHOICE_BYTES) {
    const events = choices.length / CHOICE_BYTES;
    throw refusal(folder, 'choices.bin', `holds ${events} events, but ${record.events} were run`);
  }

  const planText = withCredentials(String(parts['plan.json']), (name) =>
    refusal(
      folder,
      'plan.json',
      `needs the secret ${name}. Set that variable to its value in the recorded run`,
    ),
  );
  const value = parseJson(folder, 'plan.json', Buffer.from(withCurrentNames(planText)));
  const read = readPlan(value);
  if (!read.ok) throw refusal(folder, 'plan.json', `is not a plan: ${read.problem}`);
  return { plan: read.plan, choices };
}

/** In the plans of 0.10.0, the faults of a store call its tail marker `witness`. */
function withCurrentNames(planText: string): string {
  return planText.replaceAll(
    /("fault": "(?:old|lost)-store",[^}]*"store": )"witness"/g,
    '$1"tail-marker"',
  );
}

function refusal(folder: string, file: string, problem: string): UsageError {
  return new UsageError(`${path.join(folder, file)} ${problem}.`);
}

function readPart(folder: string, file: string): Buffer {
  const at = path.join(folder, file);
  if (existsSync(at)) return readInput(at, MAX_MEBIBYTES);
  throw refusal(
    folder,
    file,
    'is missing: the run folder is incomplete. Copy the folder again, or run its scenario and seed afresh',
  );
}

function verifiedPart(folder: string, file: string, record: RunRecord): Buffer {
  const bytes = readPart(folder, file);
  if (sha256(bytes) === record.files[file]) return bytes;
  if (!file.endsWith('.bin')) {
    const text = Buffer.from(normalizeText(bytes));
    if (sha256(text) === record.files[file]) return text;
  }
  throw refusal(
    folder,
    file,
    `(${bytes.length} bytes) does not match the checksum in ${RECORD_FILE}: it is truncated or was edited`,
  );
}

/** Undoes the byte-order mark and the line endings that Git and editors may have added. */
function normalizeText(bytes: Buffer): string {
  const text = new TextDecoder().decode(bytes);
  return text.replaceAll(/\r\n?/g, '\n').replace(/\n*$/, '\n');
}

function parseJson(folder: string, file: string, bytes: Buffer): unknown {
  try {
    return JSON.parse(normalizeText(bytes));
  } catch (error) {
    const why = (error as Error).message;
    throw refusal(folder, file, `is not JSON (${why}): it is truncated or was edited`);
  }
}

type Fields = Readonly<Record<string, unknown>>;

const textOf = (value: unknown): string | null =>
  typeof value === 'string' && value !== '' ? value : null;

type RecordFields = Fields & { readonly format: number; readonly identity: Fields };

function readFields(folder: string): RecordFields {
  if (!existsSync(folder)) throw new UsageError(`${folder} does not exist.`);
  if (!statSync(folder).isDirectory()) {
    throw new UsageError(`${folder} is a file; name the run folder.`);
  }
  const value = parseJson(folder, RECORD_FILE, readPart(folder, RECORD_FILE));
  if (!isFields(value) || typeof value.format !== 'number' || !isFields(value.identity)) {
    throw refusal(folder, RECORD_FILE, 'is not the record of a run');
  }
  return value as RecordFields;
}

function verifiedRecord(folder: string, fields: RecordFields): RunRecord {
  if (fields.format !== RUN_FOLDER_FORMAT)
    throw new UsageError(versionMismatch(folder, fields, null));
  const { checksum, ...record } = fields;
  if (checksum !== checksumOf(record)) {
    throw refusal(folder, RECORD_FILE, 'does not match its own checksum: it was edited');
  }
  // The checksum is right, so the other fields are valid too.
  return record as unknown as RunRecord;
}

/** Describes the build that recorded a run. Returns null if this build did. */
function describeOtherBuild({ identity }: RecordFields): string | null {
  const here = buildIdentity();
  const version = textOf(identity.version);
  if (version === null) return 'an unknown version of seedraft';
  if (version !== here.version) return `seedraft ${version}`;
  if (identity.build === here.build) return null;
  const code = textOf(identity.build) ?? 'unknown';
  return `another build of seedraft ${version} (code ${code}, here ${here.build})`;
}

function assertSameBuild(folder: string, record: RecordFields, config: ConfigHere): void {
  const here = buildIdentity();
  const { identity } = record;
  if (record.format !== RUN_FOLDER_FORMAT || textOf(identity.version) !== here.version) {
    throw new UsageError(versionMismatch(folder, record, config));
  }

  const other = describeOtherBuild(record);
  if (other === null) return;
  const advice = reproductionAdvice(folder, record, textOf(identity.commit), config);
  throw new UsageError(`${folder} was recorded by ${other}. ${advice}`);
}

/** Returns the arguments with which a printed command selects the same config. */
const configWords = (file: string | undefined): string[] =>
  file === undefined || /^seedraft\.config\.\w+$/.test(file) ? [] : ['--config', file];

/**
 * Returns the arguments that select the current code of a run: the config that the user has named,
 * or else the file that recorded it. Without them, a command would test another system.
 */
function currentConfigWords(record: Fields | RunRecord, here: ConfigHere): string[] {
  const named = configWords(here?.file);
  if (named.length > 0 || textOf(record.config) === null) return named;
  const recorded = textOf(record.configFile);
  if (recorded !== null && existsSync(recorded)) return configWords(recorded);
  return here === null ? ['--config', 'YOUR_CONFIG'] : [];
}

const replayCommand = (folder: string, record: Fields | RunRecord, config: ConfigHere): string =>
  commandLine('replay', folder, ...currentConfigWords(record, config));

function versionMismatch(folder: string, record: RecordFields, config: ConfigHere): string {
  const version = textOf(record.identity.version) ?? 'VERSION';
  return (
    `${folder} was recorded by ${describeOtherBuild(record)} (folder format ${record.format}); this is ${buildIdentity().version} ` +
    `(format ${RUN_FOLDER_FORMAT}). Install seedraft ${version}, then replay it: ${replayCommand(folder, record, config)}`
  );
}

/** Whether the run folder lacks its config, as happens when a test defines the config inline. */
export const lacksConfig = ({ record, plan }: Pick<RunFolder, 'record' | 'plan'>): boolean =>
  record.config === null && isUsersSystem(plan.workload.kind);

/**
 * The error that asks for `--config`. `other` is a config that failed to reproduce the run, and
 * `result` is how its run ended.
 */
export function configNeeded(
  folder: string,
  command: string,
  other?: string,
  result?: RunResult,
): UsageError {
  const trapped = other && result && trappedCallText(other, result);
  const tried = other === undefined ? '' : `, and ${other} does not reproduce the run`;
  return new UsageError(
    `${folder} was recorded by a test whose config is not the default export of a file${tried}. ` +
      `Export the config from a file, and pass that file: ${commandLine(command, folder, '--config', 'YOUR_CONFIG')}` +
      (trapped ? `\n${trapped}` : ''),
  );
}

/** The code of a protocol may have changed, so that log lines can be added to a failure. */
function assertSameConfig(
  folder: string,
  record: RunRecord,
  plan: Plan,
  here: ConfigHere,
  command: string,
): void {
  const { config = null } = record;
  if (here === null && lacksConfig({ record, plan })) throw configNeeded(folder, command);
  if (config === null || (plan.workload.kind === 'protocol' && here !== null)) return;
  const isSame = config === here?.hash;
  const changed = isSame ? (here.attachments?.useSavedFiles(folder) ?? null) : null;
  if (isSame && changed === null) return;

  const now = here === null ? 'there is none here' : `${here.file} has ${here.hash}`;
  const other = isSame
    ? `version of ${changed}`
    : `seedraft.config, or another version of a file that it imports (hash ${config}; ${now})`;
  const kept = withSlashes(path.join(folder, SAVED_CONFIG_FILE));
  throw new UsageError(
    `${folder} was recorded with another ${other}${commitText(record)}. ` +
      (existsSync(kept)
        ? `${command === 'replay' ? 'Replay it with' : 'Use'} the recorded one: ${commandLine(command, folder, '--config', kept)}\n`
        : 'The folder has no copy of the recorded config, since that config held a secret.\n') +
      `To test the current code, ${freshRunAdvice(record, here)}`,
  );
}

function commitText({ commit }: RunRecord): string {
  if (commit === undefined) return '';
  return `, at commit ${commit.slice(0, 12)}${commit.endsWith('+') ? ' with further changes' : ''}`;
}

/** Programs use much of Node itself, which differs between versions. */
function assertSameNode(folder: string, record: RunRecord, config: ConfigHere): void {
  const { node } = record;
  if (node === undefined || node === process.version) return;
  const command = replayCommand(folder, record, config).replace(/^npx /, '');
  throw new UsageError(
    `${folder} was recorded with Node ${node}, and this is ${process.version}. ` +
      `Replay it with: npx --yes --package node@${node.slice(1)} -- ${command}`,
  );
}

/** Tells the user how to reproduce a run that another build recorded. */
function reproductionAdvice(
  folder: string,
  record: Fields,
  commit: string | null,
  config: ConfigHere,
): string {
  const afresh = freshRunAdvice(record, config);
  if (commit === null || commit.endsWith('+')) {
    return `It was recorded from files that were not committed: ${afresh}`;
  }
  if (commit === buildIdentity().commit)
    return `The recorded build and this build both come from commit ${commit}: build again (npm run build), or ${afresh}`;
  return `Replay it with: git checkout ${shellWord(commit)} && npm ci && npm run build && npx seedraft replay ${[folder, ...currentConfigWords(record, config)].map((word) => shellWord(word)).join(' ')}`;
}

function freshRunAdvice(record: Fields | RunRecord, config: ConfigHere): string {
  const source = textOf(record.source);
  const seed = textOf(record.seed);
  return source === null || seed === null
    ? 'run its scenario and seed afresh'
    : `run its scenario and seed afresh: ${commandLine('run', source, '--seed', seed, ...currentConfigWords(record, config))}`;
}
