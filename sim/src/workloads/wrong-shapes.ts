/**
 * Tests the command schema of a class. A workload sends only valid commands, but a real client can
 * send anything. So each run changes some of its commands into wrong shapes, and one instance
 * without a cluster applies those that the schema accepts. An exception there would stop every real
 * member. No model judges the results, and queries are left out, since their exceptions stop nothing.
 */
import { decodeOrThrow, encode, isRecord } from '../../../packages/codec/src/index.ts';
import { checkInput } from '../../../packages/replica/src/index.ts';
import { withContractChecks } from '../machine/checked-class.ts';
import { withHandlerLogs } from '../machine/handler-logs.ts';
import { HostUses } from '../machine/host-uses.ts';
import { type SampledMachine, snapshotOf, type UserSystem } from '../machine/system.ts';
import type { Stream } from '../time/random.ts';
import { shown } from '../values/show.ts';
import { BrokenMachine } from '../violations/machine.ts';
import { Text } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { execute } from './direct-calls.ts';

/** The test takes the first commands of a run, so that the later ones find what the earlier made. */
const COMMANDS = 24;
const SHAPES_PER_COMMAND = 6;

const WRONG_VALUES: readonly unknown[] = [
  ...[null, true, false],
  ...[0, -1, 0.5, Number.MAX_SAFE_INTEGER, Number.MAX_VALUE, -Number.MAX_VALUE],
  ...['', 'x', '1', 'é', '__proto__', 'constructor'],
  ...[[], [null], {}, { toString: null, valueOf: null }, new Uint8Array(1)],
];

/** Throws a violation of S22 if the schema accepts commands that break the class. */
export function checkWrongShapes(
  { machine }: UserSystem,
  sent: readonly unknown[],
  random: Stream,
): void {
  const errorAfter = (commands: readonly unknown[]): BrokenMachine | null =>
    withHandlerLogs(undefined, () => errorOfNewInstance(machine, commands));

  const valid = sent.slice(0, COMMANDS);
  let commands = valid.flatMap((command) => [
    command,
    ...Array.from({ length: SHAPES_PER_COMMAND }, () =>
      reshaped(command, valid[random.below(valid.length)], random),
    ),
  ]);
  if (errorAfter(commands) === null) return;

  for (let at = commands.length - 1; at >= 0; at -= 1) {
    const fewer = commands.toSpliced(at, 1);
    if (errorAfter(fewer) !== null) commands = fewer;
  }
  const error = errorAfter(commands);
  if (error !== null) throw violationOf(commands, error);
}

function violationOf(commands: readonly unknown[], { finding }: BrokenMachine): Violation {
  const accepted = commands.map((command) => shown(command, 100)).join(', then ');
  const problem = `inputSchemas.command accepts ${accepted}, which any client could send. This happens if it is sent twice to a new instance: ${finding.problem}. Make the schema refuse such a command, or let apply return an error as a value`;
  const cause = new BrokenMachine(0, problem, { ...finding, problem });
  const text = new Text(`in a test with malformed commands, without a cluster, ${problem}`);
  return Object.assign(new Violation('S22.error', text), { cause });
}

function errorOfNewInstance(
  create: UserSystem['machine'],
  commands: readonly unknown[],
): BrokenMachine | null {
  const classes = withContractChecks(create, new HostUses());
  try {
    applyAccepted(classes.create(), commands);
    return null;
  } catch (thrown) {
    if (thrown instanceof BrokenMachine) return thrown;
    throw thrown;
  } finally {
    classes.close();
  }
}

function applyAccepted(machine: SampledMachine, commands: readonly unknown[]): void {
  let position = 0;
  for (const command of commands) {
    if (!checkInput(machine, 'command', decodeOrThrow(encode(command))).ok) continue;
    // The second time, the command meets what it has stored, and a large number overflows.
    for (let time = 0; time < 2; time += 1) execute(machine, { f: '', command }, ++position);
  }
  snapshotOf(machine);
}

/**
 * Returns a copy of `value` in which one part is replaced, removed or added. `other` is the same
 * part of another command, which yields mixtures such as one operation with the fields of another.
 */
function reshaped(value: unknown, other: unknown, random: Stream): unknown {
  const wrong = (): unknown => WRONG_VALUES[random.below(WRONG_VALUES.length)];
  const isList = Array.isArray(value);
  const parts = isList || isRecord(value) ? Object.entries(value as object) : [];
  if (parts.length === 0 || random.below(8) === 0)
    return other !== undefined && random.below(8) === 0 ? other : wrong();

  const at = random.below(parts.length);
  const [key, part] = parts[at]!;
  const change = random.below(12);
  if (change === 0) parts.splice(at, 1);
  else if (change === 1) parts.splice(at);
  else if (change === 2) parts.push(['unexpected', wrong()]);
  else {
    const isShared = Object.hasOwn(Object(other), key);
    parts[at] = [key, reshaped(part, isShared ? Object(other)[key] : undefined, random)];
  }
  return isList ? parts.map(([, item]) => item) : Object.fromEntries(parts);
}
