/**
 * Reads the file of `serve --config`. It is a separate module, so that members without a file do
 * not load the YAML parser.
 */
import * as yaml from 'yaml';
import { didYouMean } from '../../../basics/src/index.ts';
import { readYaml, UsageError } from '../../../support/src/index.ts';
import { SETTINGS, type SettingsFile } from './settings.ts';

const SYNTAX = `Write "name: value", and put a value such as '*' or '[::1]:7400' in quotes`;

/** Values are taken as they are written. Throws UsageError with the position of the error. */
export function readSettingsFile(name: string, written: string): SettingsFile {
  const { isAlias, isMap, isScalar, isSeq } = yaml;
  const { document, lines, slips, errors } = readYaml(yaml, written);
  const errorAt = (offset: number, problem: string): UsageError => {
    const { line, col } = lines.linePos(offset);
    return new UsageError(`${name}:${line}:${col}: ${problem}.`);
  };
  const [slip] = slips;
  if (slip) throw new UsageError(`${name}:${slip.line}:${slip.column}: ${slip.message}.`);
  const [error] = errors;
  if (error !== undefined) throw errorAt(error.pos[0], `${error.message}. ${SYNTAX}`);

  const keys = new Map<string, string>();
  const converted = new Map<string, string>();
  const { contents } = document;
  if (contents === null || (isScalar(contents) && contents.value === null)) return { name, keys };
  if (!isMap(contents)) {
    throw new UsageError(`${name}: write settings as "name: value", one per line.`);
  }

  const resolve = (node: unknown): unknown => {
    if (!isAlias(node)) return node;
    const target = node.resolve(document);
    if (target !== undefined) return target;
    throw errorAt(node.range![0], `Unresolved alias ${node.source}. ${SYNTAX}`);
  };
  const known = SETTINGS.map((one) => one.name);
  for (const pair of contents.items) {
    const key = String(resolve(pair.key));
    if (!known.includes(key)) {
      throw new UsageError(`${name}: there is no setting ${key}.${didYouMean(key, known)}`);
    }
    const content = resolve(pair.value);
    const items = (isSeq(content) ? content.items.map(resolve) : [content]).map((item) => {
      if (isScalar(item) && ['string', 'number', 'boolean'].includes(typeof item.value))
        return item;
      throw new UsageError(`${name}, ${key}: give a plain value, or a list of them.`);
    });
    if (items.length > 1 && !SETTINGS[known.indexOf(key)]!.kind.isMany) {
      throw new UsageError(
        `${name}, ${key}: this setting takes one value, not a list. Give one, and put it in quotes if it has brackets or commas.`,
      );
    }
    keys.set(key, items.map(({ source }) => source).join(','));
    const typed = items.map(({ value }) => value).join(',');
    if (typed !== keys.get(key)) converted.set(key, typed);
  }
  return { name, keys, converted };
}
