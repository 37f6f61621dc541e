/** A command of `seedraft`: examples in its help, and an action that gives the exit code. */
import { Command, type Help } from 'commander';
import pc from 'picocolors';
import { commandLine } from '../support/shell.ts';
import { columns } from '../testbed/reporters/table.ts';

export type Example = readonly [command: string, purpose: string];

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
    return help;
  }

  /** Adds options that several verbs share. */
  use(add: (command: CliCommand) => unknown): this {
    add(this);
    return this;
  }

  examples(...lines: readonly Example[]): this {
    return this.addHelpText('after', examples(...lines));
  }

  /**
   * The action gets the arguments, then the flags; the process ends with the code that it returns.
   */
  runs<Given extends unknown[]>(action: (...given: Given) => number | Promise<number>): this {
    return this.action(async (...given) => {
      process.exitCode = await action(...(given as Given));
    });
  }
}

/** Commands to paste, and their purpose, in two columns. */
function examples(...lines: readonly Example[]): string {
  const rows = lines.map(([command, purpose]) => [`${commandLine()} ${command}`, purpose] as const);
  return ['', pc.bold('Examples:'), ...columns(rows)].join('\n');
}
