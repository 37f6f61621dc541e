/** Validates the options of `postgres()` and `redis()`. */
import type { ServerDefinition } from '../define.ts';
import { KINDS } from './kinds/index.ts';

const COMMON_KEYS = ['bin', 'settings', 'setup', 'replica', 'spared'];
const KEYS = { postgres: [...COMMON_KEYS, 'user', 'database'], redis: COMMON_KEYS };
const EXAMPLES = {
  postgres: "settings: { synchronous_commit: 'off' }",
  redis: 'settings: { appendonly: true }',
};

const isName = (value: unknown): boolean =>
  typeof value === 'string' && value !== '' && !value.includes('\0');

/** Returns a message with a remedy if the definition is malformed, and null otherwise. */
export function validateServer(definition: ServerDefinition): string | null {
  const { kind } = definition;
  const unknown = Object.keys(definition).find(
    (key) => key !== 'kind' && !KEYS[kind].includes(key),
  );
  if (unknown !== undefined) {
    return `${unknown} is not an option of ${kind}(); use one of ${KEYS[kind].join(', ')}`;
  }

  for (const key of ['bin', 'user', 'database'] as const) {
    const value = definition[key];
    if (value !== undefined && !isName(value))
      return `${key} must be a name, not ${JSON.stringify(value)}`;
  }
  for (const key of ['replica', 'spared'] as const) {
    const value = definition[key] ?? false;
    if (typeof value !== 'boolean')
      return `${key} must be true or false, not ${JSON.stringify(value)}`;
  }

  return validateSetup(definition) ?? validateSettings(definition);
}

function validateSetup({ kind, setup }: ServerDefinition): string | null {
  for (const step of setup) {
    if (typeof step === 'object' && step?.kind === 'program' && isName(step.file)) continue;
    if (typeof step === 'string' && /\.[cm]?[jt]s$/.test(step)) {
      return `setup takes a program in this form: setup: program('${step}')`;
    }
    if (kind === 'redis') return "setup must be a program: setup: program('./fill.js')";
    if (!isName(step)) return "setup must name SQL files or programs: setup: './schema.sql'";
  }
  return null;
}

function validateSettings({ kind, settings }: ServerDefinition): string | null {
  if (typeof settings !== 'object' || settings === null || Array.isArray(settings)) {
    return `settings must be an object that maps the names of settings to values, as in ${EXAMPLES[kind]}`;
  }

  for (const [name, value] of Object.entries(settings)) {
    if (!/^[a-z][\w.-]*$/i.test(name))
      return `${JSON.stringify(name)} is not the name of a setting: ${EXAMPLES[kind]}`;
    // PostgreSQL takes hyphens for underscores.
    const spellings = [name, name.replaceAll('-', '_')];
    if (spellings.some((one) => KINDS[kind].fixedSettings.test(one))) {
      return `the simulator controls the setting ${name}; remove it from settings`;
    }
    if (!['string', 'number', 'boolean'].includes(typeof value) || /[\0\n]/.test(String(value))) {
      return `settings.${name} must be one line of text, a number or a boolean, not ${JSON.stringify(value)}`;
    }
  }
  return null;
}
