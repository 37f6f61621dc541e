/** Writes the steps of a finding as the body of a unit test with `testMachine`. */
import type { Spec } from '../../../../machine/src/index.ts';
import type { Taken } from '../runner/steps.ts';
import { GeneratedValues } from './generated.ts';
import type { Replayed } from './replay.ts';
import { member, quoted } from './source.ts';
import { repetitionAt } from './transcript.ts';

/** The test expects the config or the definition in the variable `config`. */
export function testBody({ taken, startsEarlier, runner }: Replayed): string[] {
  const { spec } = runner.session.application;
  const generated = new GeneratedValues(spec);
  const statements = taken.map((one, at) => {
    const statement = statementOf(one, spec, generated.source);
    // A rejection before the last step must not end the test.
    const isRejected = 'f' in one.step && one.answer?.[1] !== undefined && at < taken.length - 1;
    const text = isRejected ? `app.replay((app) => ${statement})` : statement;
    const { skew = 0 } = one.step;
    return {
      text,
      variables: generated.add(one, at + 1),
      settings: [
        ...(one.seed === (taken[at - 1]?.seed ?? 0) + 1 ? [] : [`app.seed = ${one.seed};`]),
        ...(skew === (taken[at - 1]?.step.skew ?? 0) ? [] : [`app.skew = ${skew};`]),
      ],
    };
  });
  // The lines are written backwards, since reading a row may use the variable that holds its key.
  const lines: string[] = [];
  for (const { text, variables, settings } of statements.toReversed()) {
    for (const { name, isUsed, read } of variables.toReversed()) {
      if (isUsed) lines.unshift(`const ${name} = ${read?.() ?? text};`);
      else if (read === undefined) lines.unshift(`${text};`);
    }
    lines.unshift(
      ...variables.flatMap(({ isUsed, preparation }) => (isUsed && preparation) || []),
      ...settings,
    );
  }
  return [
    `testMachine(config${startsEarlier ? ', { before: true }' : ''}).replay((app) => {`,
    ...withLoops(lines).map((line) => `  ${line}`),
    '});',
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
  const { final, retryAfter } = step;
  const error = final ? '{ final: true }' : retryAfter ? `{ retryAfter: ${retryAfter} }` : '';
  const ending = step.fails ? `fail(${error})` : `resolve${argument(step.result)}`;
  return `app.effects(${quoted(name)})[${at}]?.${step.abandons ? 'abandon()' : ending}`;
}

function withLoops(lines: readonly string[]): string[] {
  const folded: string[] = [];
  for (let at = 0; at < lines.length;) {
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
