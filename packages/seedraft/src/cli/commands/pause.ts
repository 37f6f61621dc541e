/** `seedraft pause` and `seedraft resume`: the switches for an incident. */
import { createInterface } from 'node:readline';
import type { Client } from '#client';
import { resultOf, sendUntilRun } from '#machine';
import { HISTORY_LEVEL, type SwitchRequest } from '#replica';
import { UsageError } from '#support/exit-codes';
import type { CliCommand } from '../command.ts';
import { remark, warn } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';
import { describePaused, describeRaise, parseSwitches } from '../shared/switches.ts';

interface SwitchFlags extends ConnectFlags {
  readonly yes?: boolean;
}

export function addPause(program: CliCommand): void {
  program
    .command('pause')
    .description(
      'Pauses commands, timers or effects in the whole cluster until they are resumed. Queries ' +
        `go on. It raises the feature level to ${HISTORY_LEVEL}, and on a terminal asks before that. Requires the admin role.`,
    )
    .use(addSwitches)
    .option('--yes', 'do not ask for confirmation')
    .examples(['pause commands timers effects', 'stop the damage'])
    .runs((names: string[], flags: SwitchFlags) => setSwitches('Pause', names, flags));
}

export function addResume(program: CliCommand): void {
  program
    .command('resume')
    .description(
      'Ends a pause. Timers and effects that are overdue run at once. Requires the admin role.',
    )
    .use(addSwitches)
    .examples(['resume commands timers', 'effects stay as they are'])
    .runs((names: string[], flags: ConnectFlags) => setSwitches('Resume', names, flags));
}

function addSwitches(command: CliCommand): CliCommand {
  return command
    .argument('<switches...>', 'one or more of commands, timers and effects')
    .use(addConnectOptions);
}

function setSwitches(
  type: SwitchRequest['type'],
  names: readonly string[],
  flags: SwitchFlags,
): Promise<number> {
  const switches = parseSwitches(names);
  return withClient(flags, async (client, timeout) => {
    const { level: before, rows } = await client.status();
    if (type === 'Pause' && before < HISTORY_LEVEL) await confirmRaise(before, flags);
    const paused = [...(await client.setSwitches({ type, switches }))];
    const level = type === 'Pause' ? Math.max(before, HISTORY_LEVEL) : before;
    const hasRaisedLevel = level > before;
    const describe = (): string =>
      [describePaused(paused), ...(hasRaisedLevel ? [describeRaise()] : [])].join('\n');

    const hasEffects = switches.includes('effects');
    if (hasEffects) {
      await switchEffects(client, type, timeout).catch((error: unknown) => {
        remark(`The change to effects was not confirmed. Apart from them:\n${describe()}`);
        throw error;
      });
    }
    if (hasEffects ? type === 'Pause' : rows?.effects?.isPaused) paused.push('effects');
    const resumed = type === 'Resume' ? `Resumed: ${switches.join(', ')}.\n` : '';
    return { text: resumed + describe(), json: { paused, level, hasRaisedLevel } };
  });
}

/**
 * Asks for confirmation, and throws UsageError unless it is given. Without a terminal, only warns.
 */
async function confirmRaise(level: number, { yes }: SwitchFlags): Promise<void> {
  warn(
    `a pause raises the feature level from ${level} to ${HISTORY_LEVEL} for good. After that, no member can return to 0.5.0.`,
  );
  if (yes || !process.stdin.isTTY) return;
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await new Promise<string>((resolve) => {
    // Ctrl-C and Ctrl-D close the interface without an answer.
    terminal.once('close', () => resolve(''));
    terminal.question('Pause, and raise the level? [y/N] ', resolve);
  });
  terminal.close();
  if (!/^y(es)?$/i.test(answer.trim()))
    throw new UsageError('nothing was paused or raised. To pause, answer y, or give --yes.');
}

async function switchEffects(
  client: Client,
  type: SwitchRequest['type'],
  timeout: number,
): Promise<void> {
  const verb = type === 'Pause' ? 'pause' : 'resume';
  const send = (options?: { timeout: number }): Promise<unknown> =>
    client.command({ effects: [verb] }, options);
  resultOf(`${verb} effects`, await sendUntilRun(send, { timeout }));
}
