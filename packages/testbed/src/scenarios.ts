/**
 * Finds scenario files: shipped ones, and those that a user names (a file, a folder, or the name of
 * a shipped one such as `paper/figure-8`).
 */

import { existsSync, readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import type { OwnOperations } from '../../../sim/src/index.ts';
import {
  hasSearch,
  isUsersSystem,
  rosterOf,
  type Scenario,
  type ScenarioInput,
  type Subject,
  sizesOf,
  validateProtocol,
} from '../../../sim/src/index.ts';
import { nearest } from '../../basics/src/index.ts';
import {
  commandLine,
  fileProblem,
  readText,
  shownPath,
  TOP,
  UsageError,
  withSlashes,
} from '../../support/src/index.ts';
import type { ScenarioSource } from './campaign/task.ts';
import type { JudgedScenario } from './campaign/waivers.ts';
import type { MachineConfig } from './config/define.ts';
import { type Config, hasDefinition, subjectOfConfig } from './config/define.ts';
import { type ActiveConfig, NO_CONFIG } from './config/load.ts';
import { operationNames } from './machine/workload.ts';
import { parseScenario, type ScenarioFile } from './scenario-file.ts';

const FILE = /\.(ya?ml|json)$/;
const CODE_FILE = /\.[cm]?[jt]s$/;
const MAX_MEBIBYTES = 1;
const PROBLEMS_SHOWN = 10;

function shippedFolder(): string {
  const folder = path.join(TOP, 'scenarios');
  if (existsSync(folder)) return folder;
  throw new Error('the shipped scenarios are missing from this installation');
}

/** Lists scenario files in order, without hidden files, dependencies and the JSON Schema. */
function filesBelow(folder: string): string[] {
  const files: string[] = [];
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.name.startsWith('.') || entry.name === 'node_modules') continue;
    const at = path.join(folder, entry.name);
    if (entry.isDirectory()) files.push(...filesBelow(at));
    else if (FILE.test(entry.name) && entry.name !== 'schema.json') files.push(withSlashes(at));
  }
  return files.sort();
}

/** Returns a name like `paper/figure-8`, or null if the file is not a shipped one. */
function shippedName(file: string): string | null {
  const relative = path.relative(shippedFolder(), path.resolve(file));
  const isShipped = !relative.startsWith('..') && !path.isAbsolute(relative);
  return isShipped ? withSlashes(relative).replace(FILE, '') : null;
}

/** Whether a scenario comes with seedraft. Pass `ScenarioSource.file` as `name`. */
export const isShipped = (name: string): boolean =>
  existsSync(path.join(shippedFolder(), `${name}.yaml`));

const nameOf = (file: string): string => shippedName(file) ?? shownPath(file);

function filesAt(location: string): string[] {
  if (!existsSync(location)) return [];
  return statSync(location).isDirectory() ? filesBelow(location) : [location];
}

/**
 * Resolves a name to files. An existing path beats a shipped name, unless it is a folder without
 * scenarios.
 */
function resolveName(name: string): string[] {
  const shipped = path.join(shippedFolder(), name);
  for (const location of [name, shipped, `${shipped}.yaml`, `${shipped}.yml`, `${shipped}.json`]) {
    const files = filesAt(location);
    if (files.length > 0) return files;
  }

  if (existsSync(name)) throw new UsageError(`No scenario files (.yaml, .yml, .json) in ${name}.`);
  const all = filesBelow(shippedFolder()).map(nameOf);
  const near = nearest(name.replace(FILE, ''), all);
  const groups = new Set(all.map((one) => one.replace(/\/.*/, '/')));
  const known =
    near !== null ? `Did you mean: ${near}` : `Shipped scenarios: ${[...groups].join(', ')}`;
  throw new UsageError(
    `There is no scenario ${name}: no file, folder or shipped scenario has this name. ${known}`,
  );
}

/**
 * Finds scenarios by name: files, folders, shipped scenarios, or those of the config. Without
 * names, returns the scenarios of the config, or else all shipped ones. Throws UsageError, with
 * line and column, if a file is not valid.
 */
export function findScenarios(
  names: readonly string[],
  { config, bundle }: ActiveConfig = NO_CONFIG,
  listed = config?.scenarios,
): ScenarioSource[] {
  const subject = subjectOfConfig(config);
  const programs = subject.kind === 'programs' ? subject.programs : undefined;
  const written = [...(listed ?? []), ...(programs?.rare?.scenarios ?? [])];
  const inline = inlineScenarios(written, bundle?.file ?? 'the config');
  const asked = names.length > 0 ? names : defaultNames(config, bundle);
  const members = fixedMembers(subject);
  const operations = config === null ? {} : { operations: operationsOf(subject, config) };
  const builtIn = programs ? [RACES] : [];
  const found = asked.flatMap((name): ScenarioSource[] => {
    const own = [...inline, ...builtIn].find(({ file }) => file === name);
    // A shipped scenario's `mix` always means the built-in store's operations, even if the user's
    // system has operations with the same names.
    const sources = own
      ? [{ ...own, ...operations }]
      : filesOf(name).map((file) => ({ ...sourceAt(file), ...(!shippedName(file) && operations) }));
    return sources.map((source) => ({ ...source, ...(members && { members }) }));
  });

  const sources = new Map<string, ScenarioSource>();
  const problems: string[] = [];
  for (const source of found) {
    if (sources.has(source.file)) continue;
    sources.set(source.file, source);
    problems.push(...problemsOf(source, config !== null || listed !== undefined));
  }
  if (problems.length > 0) throw new UsageError(problems.join('\n'));
  return [...sources.values()];
}

/** Returns the names of the members, or undefined if the scenarios decide their number. */
function fixedMembers(subject: Subject): readonly string[] | undefined {
  if (subject.kind === 'programs') return subject.programs.machines;
  if (subject.kind !== 'protocol' || validateProtocol(subject.protocol) !== null) return undefined;
  const { protocol } = subject;
  const isRange = typeof protocol.members !== 'number' && !protocol.sizes && !protocol.roles;
  return isRange ? undefined : rosterOf(protocol, sizesOf(protocol).at(-1)!).members;
}

/** For a class or a protocol, only a `defineModel` model lists the operations. */
function operationsOf(subject: Subject, config: Config): OwnOperations {
  if (subject.kind === 'programs')
    return { names: [], whyNone: 'with programs, the client program chooses its own operations' };
  if (hasDefinition(config)) return { names: operationNames(config.machine.spec) };
  if (subject.kind !== 'protocol') return { names: (config as MachineConfig).model?.operations };
  const { workload, model } = subject.protocol;
  return workload
    ? { names: model?.operations }
    : { names: [], whyNone: 'this protocol has no workload' };
}

/** It is no shipped file, since all of those run on the built-in store. */
export const RACES: ScenarioSource = { file: 'races', text: '{ "name": "races", "races": "all" }' };

const sourceAt = (file: string): ScenarioSource => ({
  file: nameOf(file),
  text: readText(file, { maxMebibytes: MAX_MEBIBYTES }),
});

/** Returns the scenarios that are defined inline in the config. */
function inlineScenarios(
  written: readonly (string | { readonly name?: unknown })[],
  origin: string,
): ScenarioSource[] {
  return written.flatMap((one, location) => {
    if (typeof one === 'string') return [];
    const file = typeof one?.name === 'string' ? one.name : `scenarios[${location}]`;
    const text = JSON.stringify(one) ?? '';
    return [{ file, text, origin: `${origin}: scenario ${file}` }];
  });
}

function scenariosOf(config: Config): NonNullable<Config['scenarios']> {
  return config.scenarios ?? [hasDefinition(config) ? 'machine' : 'swarm'];
}

/** Whether a config tests a state machine under `swarm`, and not under `machine`. */
export function prefersSwarm(config: Config | null): boolean {
  if (config === null || subjectOfConfig(config).kind !== 'machine') return false;
  const names = scenariosOf(config).map((one) => (typeof one === 'string' ? one : one?.swarm));
  return names.includes('swarm') && !names.includes('machine');
}

/** The default scenarios. Files are looked up beside the config. */
function defaultNames(config: Config | null, bundle: ActiveConfig['bundle']): string[] {
  if (config === null) return [shippedFolder()];
  const beside = path.dirname(bundle?.file ?? '.');
  return scenariosOf(config).map((one, location) => {
    if (typeof one !== 'string') return one?.name ?? `scenarios[${location}]`;
    const file = path.join(beside, one);
    // A default is never a file of the project, such as a folder `machine` with its sources.
    if (config.scenarios === undefined && one === 'machine')
      return path.join(shippedFolder(), 'machine.yaml');
    return existsSync(file) ? file : one;
  });
}

function filesOf(name: string): string[] {
  try {
    return resolveName(name);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`${name} ${fileProblem(error)}.`);
  }
}

const parsed = new WeakMap<ScenarioSource, ScenarioFile>();

/** A campaign asks for each of its scenarios several times. */
function parse(source: ScenarioSource): ScenarioFile {
  if (!parsed.has(source))
    parsed.set(source, parseScenario(source.text, source.members, source.operations));
  return parsed.get(source)!;
}

/** `file:line:column: path: message` for each problem; empty if the scenario is valid. */
function problemsOf(source: ScenarioSource, hasConfig: boolean): string[] {
  const loaded = parse(source);
  if (loaded.ok) {
    const { kind } = loaded.scenario.workload;
    if (!isUsersSystem(kind) || hasConfig) return [];
    const what = kind === 'own' ? 'a machine' : kind === 'protocol' ? 'a protocol' : 'programs';
    return [
      `${source.file}: its workload needs ${what} of your own (kind: ${kind}), and there is no seedraft.config.ts here. ` +
        `Write one (${commandLine('init')}), or name it with --config.`,
    ];
  }

  if (source.origin === undefined && CODE_FILE.test(source.file)) {
    return [`${source.file} is code, not a scenario. To test it, write --config before its name.`];
  }

  const lines = loaded.problems.slice(0, PROBLEMS_SHOWN).map((problem) => {
    const location = source.origin ?? `${source.file}:${problem.line}:${problem.column}`;
    const at = problem.path === '' ? '' : ` ${problem.path}:`;
    const { message, suggestion, example } = problem;
    const hint = suggestion === null ? '' : `. Did you mean ${suggestion}?`;
    const text = `${location}:${at} ${message}${hint}`;
    return example === undefined
      ? text
      : `${text.replace(/(?<![.?])$/, '.')} For example: ${example}`;
  });
  const more = loaded.problems.length - lines.length;
  return more > 0 ? [...lines, `${source.file}: and ${more} more problems`] : lines;
}

/** Parses a result of `findScenarios`. Throws UsageError. */
export function loadScenario(source: ScenarioSource): Scenario {
  const loaded = parse(source);
  if (loaded.ok) return loaded.scenario;
  throw new UsageError(problemsOf(source, true).join('\n'));
}

/** Returns what the verdict of a campaign needs to know of its scenarios. */
export function judgedScenarios(
  sources: readonly ScenarioSource[],
  config: Config | null | undefined,
): JudgedScenario[] {
  const subject = subjectOfConfig(config);
  return sources.map((source) => {
    const scenario = loadScenario(source);
    const { name, waive } = scenario;
    const hasOthers = sources.some(({ file }) => file !== source.file);
    const isOneOfShipped = hasOthers && source.origin === undefined && isShipped(source.file);
    return {
      name,
      ...(waive && { waive }),
      isOneOfShipped,
      hasSearch: hasSearch(scenario, subject),
      hasRare: subject.kind === 'programs' && subject.programs.rare?.insteadOf === name,
    };
  });
}

/** Resolves the scenario that a test has given by name or as an object. Throws UsageError. */
export function sourcesOf(scenario: string | ScenarioInput, config?: Config): ScenarioSource[] {
  const isNamed = typeof scenario === 'string';
  if (!isNamed && typeof scenario?.name !== 'string')
    throw new UsageError(
      "A scenario needs a name, as in { name: 'calm', workload: { for: '2s' } }.",
    );
  const active = { ...NO_CONFIG, config: config ?? null };
  return isNamed
    ? findScenarios([scenario], active)
    : findScenarios([scenario.name], active, [scenario]);
}
