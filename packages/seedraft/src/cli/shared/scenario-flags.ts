/** Flags of commands that run scenarios. */
import { CONFIG_FILE } from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';

export interface ScenarioFlags {
  readonly json?: boolean;
  readonly verbose?: boolean;
  /** The config file, or false for `--no-config`. */
  readonly config?: string | boolean;
}

export function addVerboseFlag(command: CliCommand): CliCommand {
  return command.option(
    '--verbose',
    'also print the rule, the events before a failure, and statistics',
  );
}

export interface UntestedFlag {
  readonly failOnUntested?: boolean;
}

export function addUntestedFlag(command: CliCommand): CliCommand {
  return command.option(
    '--fail-on-untested',
    'exit with 14 for anything that was not tested and has no waiver, however few seeds have run',
  );
}

export function addScenarioFlags(command: CliCommand): CliCommand {
  return command
    .option('--json', 'print one JSON object on stdout')
    .option(
      '--config <file>',
      `your state machine, workload, model and scenarios (default: ./${CONFIG_FILE}, if it exists)`,
    )
    .option('--no-config', 'ignore the config, and test the built-in key-value store');
}
