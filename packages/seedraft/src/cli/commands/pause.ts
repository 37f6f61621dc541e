/** `seedraft pause` and `seedraft resume`: the switches for an incident. */
import { Option } from 'commander';
import type { Client } from '../../../../client/src/index.ts';
import { resultOf, sendUntilRun } from '../../../../machine/src/index.ts';
import type { SwitchRequest } from '../../../../replica/src/index.ts';
import type { CliCommand } from '../command.ts';
import { remark } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';
import { describePaused, parseSwitches } from '../shared/switches.ts';

export function addPause(program: CliCommand): void {
  program
    .command('pause')
    .description(
      'Pauses commands, timers or effects in the whole cluster until they are resumed. Queries ' +
        'go on. Requires the admin role.',
    )
    .use(addSwitches)
    .addOption(
      new Option('--yes', 'has no effect, since pause does not ask for confirmation').hideHelp(),
    )
    .examples(['pause commands timers effects', 'stop the damage'])
    .runs((names: string[], flags: ConnectFlags) => setSwitches('Pause', names, flags));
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
  flags: ConnectFlags,
): Promise<number> {
  const switches = parseSwitches(names);
  return withClient(flags, async (client, timeout) => {
    const { rows } = await client.status();
    const paused = [...(await client.setSwitches({ type, switches }))];

    const hasEffects = switches.includes('effects');
    if (hasEffects) {
      await switchEffects(client, type, timeout).catch((error: unknown) => {
        remark(
          `The cluster has not confirmed the change to effects. This is the state of commands and timers:\n${describePaused(paused)}`,
        );
        throw error;
      });
    }
    if (hasEffects ? type === 'Pause' : rows?.effects?.isPaused) paused.push('effects');
    const resumed = type === 'Resume' ? `Resumed: ${switches.join(', ')}.\n` : '';
    return { text: resumed + describePaused(paused), json: { paused } };
  });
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
