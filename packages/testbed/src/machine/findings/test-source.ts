/** Writes the steps of a finding as the body of a unit test with `testMachine`. */
import { decodeAnswer, type Spec } from '#machine';
import { isRecord } from '#simulator';
import type { Taken } from '../runner/steps.ts';
import { productsOf } from '../search/products.ts';
import type { Replayed } from './replay.ts';
import { repetitionAt } from './transcript.ts';

const IDENTIFIER = /^[A-Za-z_$][\w$]*$/;
/**
 * A generated string of at least this length is treated as an id. The test reads it from the
 * earlier result instead of quoting it, so that it still works when ids change.
 */
const MIN_ID = 8;
const MAX_DEPTH = 3;

interface Result {
  readonly variable: string;
  isUsed: boolean;
}

/** Escapes all but printable ASCII, and `::` and `##`, which CI runners read as commands. */
export function quoted(text: string): string {
  const escaped = (character: string): string =>
    /['\\]/.test(character)
      ? `\\${character}`
      : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return `'${text.replace(/[^ -~]|['\\]|:(?=:)|#(?=#)/g, escaped)}'`;
}

const member = (name: string): string => (IDENTIFIER.test(name) ? `.${name}` : `[${quoted(name)}]`);

/** Returns a value as JavaScript source. `refer` may replace a string with an expression. */
function sourceOf(root: unknown, refer: (text: string) => string | undefined): string {
  const list = (items: Iterable<unknown>): string => `[${Array.from(items, source).join(', ')}]`;
  const keyOf = (key: string): string =>
    key === '__proto__' ? "['__proto__']" : IDENTIFIER.test(key) ? key : quoted(key);

  function source(value: unknown): string {
    if (typeof value === 'string') return refer(value) ?? quoted(value);
    if (typeof value === 'bigint') return `${value}n`;
    if (typeof value !== 'object' || value === null)
      return Object.is(value, -0) ? '-0' : String(value);
    if (Array.isArray(value)) return list(value);
    if (value instanceof Date) return `new Date(${quoted(value.toJSON() ?? '')})`;
    if (Buffer.isBuffer(value)) return `Buffer.from(${list(value)})`;
    if (!isRecord(value))
      return `new ${value.constructor.name}(${list(value as Iterable<unknown>)})`;
    const fields = Object.entries(value).map(([key, one]) => `${keyOf(key)}: ${source(one)}`);
    return fields.length === 0 ? '{}' : `{ ${fields.join(', ')} }`;
  }
  return source(root);
}

/** The test expects the config or the definition in the variable `config`. */
export function testBody({ taken, startsEarlier, runner }: Replayed): string[] {
  const ids = new Map<string, { readonly result: Result; readonly path: string }>();
  // Most paths use optional chaining, since a fix may make the earlier call return null.
  const source = (value: unknown, mayBeMissing = true): string =>
    sourceOf(value, (text) => {
      const id = ids.get(text);
      if (id === undefined) return undefined;
      id.result.isUsed = true;
      return id.result.variable + (mayBeMissing ? id.path.replace(/^\.?(?=.)/, '?.') : id.path);
    });

  const statements = taken.map((one, at) => {
    const statement = statementOf(one, runner.session.application.spec, source);
    // A rejection before the last step must not end the test.
    const isRejected = 'f' in one.step && one.answer?.[1] !== undefined && at < taken.length - 1;
    const text = isRejected ? `try { ${statement}; } catch {}` : statement;
    const result = { variable: `step${at + 1}`, isUsed: false };
    const made = new Set(Array.from(productsOf(one).values(), ({ value }) => value));
    for (const [id, path] of 'f' in one.step && one.answer
      ? textsIn(decodeAnswer(one.answer), '', 0)
      : [])
      if (made.has(id) && !ids.has(id) && !text.includes(quoted(id))) ids.set(id, { result, path });
    return {
      text,
      result,
      seed: one.seed === (taken[at - 1]?.seed ?? 0) + 1 ? [] : [`app.seed = ${one.seed};`],
    };
  });
  const lines = statements.flatMap(({ text, result, seed }) => [
    ...seed,
    result.isUsed ? `const ${result.variable} = ${text};` : `${text};`,
  ]);
  return [
    `const app = testMachine(config${startsEarlier ? ', { before: true }' : ''});`,
    'try {',
    ...withLoops(lines).map((line) => `  ${line}`),
    '} catch (error) {',
    '  // A fix may reject one of these calls. If so, assert that rejection instead.',
    '  if (!(error instanceof RejectedError)) throw error;',
    "  console.warn('The test ended early:', error.message);",
    '}',
  ];
}

function statementOf(
  { step, waiting, waited, time, dueAt }: Taken,
  { queries }: Spec,
  source: (value: unknown, mayBeMissing?: boolean) => string,
): string {
  const argument = (value: unknown): string => `(${value === undefined ? '' : source(value)})`;
  if ('upgrade' in step) return 'app.upgrade()';
  if ('wait' in step) {
    const milliseconds = String(waited).replace(/\B(?=(\d{3})+$)/g, '_');
    return time + waited <= Math.ceil(dueAt)
      ? `app.advance(${milliseconds})`
      : `app.time += ${milliseconds}`;
  }
  if ('f' in step) {
    const group = queries.has(step.f) ? 'queries' : 'commands';
    const caller = step.caller === undefined ? '' : `.as(${source(step.caller, false)})`;
    return `app${caller}.${group}${member(step.f)}${argument(step.input)}`;
  }
  const name = waiting.find(({ key }) => key === step.effect)?.name;
  if (name === undefined) return 'app.advance(0)';
  const at = waiting.filter((one) => one.name === name).findIndex(({ key }) => key === step.effect);
  return `app.effects(${quoted(name)})[${at}]?.${step.fails ? 'fail()' : `resolve${argument(step.result)}`}`;
}

function textsIn(value: unknown, path: string, depth: number): [text: string, path: string][] {
  if (typeof value === 'string')
    return value.length >= MIN_ID && /\d/.test(value) ? [[value, path]] : [];
  if (depth === MAX_DEPTH || !isRecord(value)) return [];
  return Object.entries(value).flatMap(([key, one]) => textsIn(one, path + member(key), depth + 1));
}

function withLoops(lines: readonly string[]): string[] {
  const folded: string[] = [];
  for (let at = 0; at < lines.length; ) {
    const { period, rounds } = repetitionAt(lines, at, 3);
    const body = lines.slice(at, at + period);
    if (rounds === 1) folded.push(...body);
    else
      folded.push(
        `for (let n = 0; n < ${rounds}; n += 1) {`,
        ...body.map((line) => `  ${line}`),
        '}',
      );
    at += period * rounds;
  }
  return folded;
}
