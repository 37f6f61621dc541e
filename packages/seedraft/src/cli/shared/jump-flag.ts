/** `--jump` of the commands that begin a new cluster from the data of an old one. */
import { MIN_JUMP } from '../../../../replica/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';

export interface JumpFlag {
  readonly jump?: string;
}

export function addJumpOption(command: CliCommand): CliCommand {
  return command.option(
    '--jump <n>',
    `advance revisions and fencing tokens by at least this much (default and minimum: ${MIN_JUMP})`,
  );
}

export function parseJump({ jump }: JumpFlag): number {
  if (jump === undefined) return MIN_JUMP;
  const amount = Number(jump);
  if (Number.isSafeInteger(amount) && amount >= MIN_JUMP) return amount;
  throw new UsageError(
    `--jump ${jump}: give a whole number of at least ${MIN_JUMP}, such as 1e12.`,
  );
}

export function describeJump(jump = MIN_JUMP): string {
  return (
    `Revisions and fencing tokens jump ahead by at least ${jump} when the cluster starts.\n` +
    'This keeps new ones higher than those that clients still hold from the old cluster.'
  );
}
