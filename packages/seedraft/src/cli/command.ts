/** A command of `seedraft`, with examples in its help and an action that returns the exit code. */
import { Command, type Help } from 'commander';
import { bold, commandLine } from '../../../support/src/index.ts';
import { columns, terminalWidth, wrap } from '../../../testbed/src/index.ts';

export type Example = readonly [command: string, purpose: string];

const MIN_DESCRIPTION = 20;

export class CliCommand extends Command {
  override createCommand(name?: string): CliCommand {
    return new CliCommand(name);
  }

  /** Shows defaults as users type them, without quotes. */
  override createHelp(): Help {
    const help = super.createHelp();
    const describe = help.optionDescription.bind(help);
    help.optionDescription = (option) =>
      describe(option)
        .replace(' (default: "")', '')
        .replace(/\(default: "(.*)"\)/, '(default: $1)');
    // Commander's default leaves descriptions unwrapped in a narrow terminal.
    help.minWidthToWrap = MIN_DESCRIPTION;
    const format = help.formatHelp.bind(help);
    help.formatHelp = (command, helper) => wrap(format(command, helper), terminalWidth(), 0);
    return help;
  }

  /** Adds options that several commands share. */
  use(add: (command: CliCommand) => unknown): this {
    add(this);
    return this;
  }

  examples(...lines: readonly Example[]): this {
    return this.addHelpText('after', examples(...lines));
  }

  /** Sets the action. It receives the arguments, then the flags, and returns the exit code. */
  runs<Args extends unknown[]>(action: (...args: Args) => number | Promise<number>): this {
    return this.action(async (...args) => {
      process.exitCode = await action(...(args as Args));
    });
  }
}

/** Formats example commands and their purposes in two columns. */
function examples(...lines: readonly Example[]): string {
  const rows = lines.map(([command, purpose]) => [`${commandLine()} ${command}`, purpose] as const);
  return ['', bold('Examples:'), ...columns(rows)].join('\n');
}
