/** Tells the operator what the guards of the state machine have found, and what to do about it. */
import path from 'node:path';
import { type MemberId, memberOf } from '../../../core/src/index.ts';
import { MachineError, ownsDirectory, type Replica } from '../../../replica/src/index.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import type { StopReason } from '../runtime/fatal-error.ts';
import { STUCK_AFTER_SECONDS, type Watched } from '../runtime/watchdog.ts';
import { REPLAY_FILE } from '../storage/replay-file.ts';
import { acceptFileIn } from '../storage/verdict-files.ts';

/** Above this size a snapshot of a definition takes a good part of an election timeout. */
const LARGE_STATE_BYTES = 5 * 1024 * 1024;

const MEMBER_FRAME = /^ +at (DefinedMachine\.|.*#applyCommand )/m;

/** With keys and tables, the members apply entries without running any code of the user's. */
function causesFor({ machine }: NodeEnvironment): string {
  return machine.isKeyValueStore || machine.evaluation
    ? "Likely causes: an old row that LevelDB brought back under seedraft 0.8.0 or earlier (see 'Corrupt rows' in docs/operating/disaster-recovery.md), or faulty memory."
    : 'Likely causes: a command that uses random numbers or the clock, also through a library; members that run different code, or differ in their version of Node, time zone or locale (`npx seedraft status` compares them); or a query that changes the state.';
}

export function describeLargeState({ machine }: NodeEnvironment): string | null {
  if (machine.definedMachine === undefined || machine.size!() <= LARGE_STATE_BYTES) return null;
  return `The state has more than ${LARGE_STATE_BYTES / 2 ** 20} MiB. A definition without tables blocks its member during each snapshot, backup and comparison of states, which can cause an election. Delete data, raise --election-timeout, or keep the state in tables or in a class.`;
}

/**
 * The problems of members whose state differs from this one's, by their id. The member's own id
 * stands for a disputed state.
 */
export function describeDifferences(
  replica: Replica,
  environment: NodeEnvironment,
): ReadonlyMap<string, string> {
  const causes = causesFor(environment);
  const messages = replica.differences.map(({ id, isOutvoted, isChecking }) => {
    const name = nameOf(replica, id);
    if (isChecking) {
      const checking = `The states of ${name} and ${nameOf(replica, replica.id)} differ. The members are checking their rows, so wait for the result.`;
      return [`${id}`, checking] as const;
    }
    const message = isOutvoted
      ? `The state of ${name} differs from that of a majority, so that member has stopped. ${causes} ${replacing(replica, id, 'its data directory')}`
      : `The states of ${name} and ${nameOf(replica, replica.id)} differ. It is unknown which state is right, since no majority with the same code agrees on one. ${causes} See 'Diverged members' in docs/operating/disaster-recovery.md`;
    return [`${id}`, message] as const;
  });
  const disputed = describeDispute(replica, environment);
  return new Map(disputed === null ? messages : [...messages, [`${replica.id}`, disputed]]);
}

export const describeOtherResults = (replica: Replica, id: MemberId): string =>
  `The class gave other results on ${nameOf(replica, id)} than on ${nameOf(replica, replica.id)}, but their snapshots hold the same values, so both go on serving. That is harmless if you have edited code that formats results. Otherwise the states may differ in an order, or in data that snapshot() leaves out or restore() changes. Give the class a digest(), which decides it. See 'Which states are compared' in docs/applications/replayed-machines.md`;

function describeDispute(replica: Replica, environment: NodeEnvironment): string | null {
  const { dispute, id } = replica;
  if (dispute === null) return null;
  const verdict = `No majority has the state of ${nameOf(replica, id)}, so that member serves no commands or reads (STATE_DIVERGED).`;
  if (dispute.source !== 0)
    return `${verdict} The state is being replaced by that of ${nameOf(replica, dispute.source)}.`;
  return (
    `${verdict} ${causesFor(environment)} Start any voter that is down. If the problem remains, back up each member with \`npx seedraft backup FILE --stale --endpoints ADDRESS\`, which writes a new file but exits with 1, and remove the cause. ` +
    `Then choose one member, whose state will replace the states of the others. To choose this member, create the file ${acceptFileIn(environment.options.directory)} while the member runs. See 'Diverged members' in docs/operating/disaster-recovery.md`
  );
}

function replacing({ raft }: Replica, id: MemberId, directory: string): string {
  const others = raft.configuration.members.filter((one) => one.id !== id && one.clientAddress);
  const endpoints = others.map(({ clientAddress }) => clientAddress).join(',') || 'ADDRESSES';
  return `Remove the cause. Then move ${directory} away, and start the member with the same command and \`--join ${endpoints}\` (join of createNode): it gets the state of the others, and rejoins under a new id.`;
}

/** Adds the remedy to the reason for which a guard has stopped the member. */
export function withRemedy(
  { code, sentence }: StopReason,
  replica: Replica,
  environment: NodeEnvironment,
  thrown: unknown,
): StopReason {
  const { options } = environment;
  const remedy = (text: string): StopReason => ({ code, sentence: `${sentence} ${text}` });
  if (code === 'STATE_DIVERGED') {
    return remedy(`${causesFor(environment)} ${replacing(replica, replica.id, options.directory)}`);
  }
  if (code === 'REPLAY_DIFFERS') {
    const address = memberOf(replica.raft.configuration, replica.id)?.clientAddress;
    const snapshot = address ? `run \`npx seedraft snapshot --at ${address}\`` : 'stop it';
    return remedy(
      `The member's data is unchanged. If you have changed the code, start the member with the earlier code, and wait until it has caught up; then ${snapshot}, and start the new code. ` +
        `Otherwise the code is not deterministic. To accept the new outcome, although clients were told the old one, delete ${path.join(options.directory, REPLAY_FILE)} and start the member.`,
    );
  }
  if (code !== 'MACHINE_ERROR') return { code, sentence };
  const { cause } = thrown as Error;
  // The frames from the member's call downwards say nothing about the machine.
  const [stack = ''] = cause instanceof Error ? String(cause.stack).split(MEMBER_FRAME) : [];
  const frames = replica.running.entry === null ? [] : (stack.match(/^ +at .*/gm) ?? []);
  const skipping = skipRemedy(replica, options.skipEntries);
  const mayBeDisk = cause !== undefined && ownsDirectory(environment.machine);
  const parts = [
    mayBeDisk && thrown instanceof MachineError ? failedInFiles(thrown) : sentence,
    ...(skipping === null ? [] : [`${describeRunning(replica, environment)} failed. ${skipping}`]),
    ...frames,
  ];
  return { code, sentence: parts.join('\n') };
}

/** Unlike a state in memory, files can fail on one member alone. */
const failedInFiles = ({ message }: MachineError): string =>
  `The state machine failed: ${message}. If this member's disk is full or faulty, free space or repair it, and restart: the files of the state machine are rebuilt, and nothing is lost. Otherwise correct the state machine on every member, in a way that does not change the outcome of earlier commands, and restart.`;

/** Such as `The command book of entry 17`. */
function describeRunning({ running }: Replica, { machine }: NodeEnvironment): string {
  const { entry, operation } = running;
  const name = machine.machineInfo && Array.isArray(operation) ? `${operation[0]}` : '';
  // A command's schema also runs before there is an entry.
  const isCommand = entry !== null || machine.machineInfo?.commands.includes(name);
  const what =
    operation === undefined ? 'A timer' : `The ${isCommand ? 'command' : 'query'} ${name}`.trim();
  return entry === null ? what : `${what} of entry ${Number.parseInt(entry, 10)}`;
}

/** Null unless a command of an entry is running. A timer would run again with the next entry. */
function skipRemedy({ running }: Replica, skipped: readonly string[] = []): string | null {
  if (running.entry === null || running.operation === undefined) return null;
  const all = [...skipped, running.entry].join(',');
  return `If no member gets past this entry, the cluster can skip it: start every member with \`--skip-entries ${all}\` (skipEntries of createNode).`;
}

export function stuckWatch(environment: NodeEnvironment, replica: () => Replica): Watched {
  const { problems, options } = environment;
  return {
    onStuck(stack) {
      const remedy = skipRemedy(replica(), options.skipEntries) ?? '';
      problems.raise(
        'MACHINE_STUCK',
        '',
        `${describeRunning(replica(), environment)} has not returned for ${STUCK_AFTER_SECONDS} s, and this member does nothing else meanwhile. ` +
          `If it is an endless loop, end the process with SIGTERM, and correct the state machine. ${remedy}\n${stack}`,
      );
    },
    onResumed: () => problems.clear('MACHINE_STUCK', ''),
  };
}

function nameOf({ raft }: Replica, id: MemberId): string {
  return memberOf(raft.configuration, id)?.name || `n${id}`;
}
