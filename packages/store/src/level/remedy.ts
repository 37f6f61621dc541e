/**
 * Remedies for a damaged directory: complete commands that can be copied, with the known addresses
 * and paths.
 */
import type { Configuration, Member, MemberId } from '../../../core/src/index.ts';

export const LOST_STATE_REMEDY =
  'No other voter has the state, and the log cannot rebuild it, so this member waits. The damaged files stay in its directory. ' +
  'Stop it, and restore a backup into a new directory: `npx seedraft restore --help`';

/** The remedy for the only voter, whose disk reports errors. */
export function unreadableRemedy(directory: string): string {
  return (
    "No other voter has the file's contents, so the file was left unchanged: start the member again if the error has passed. " +
    `If the error remains, run \`${forcingCommand(directory)}\`, which keeps everything that is intact, and first lists what is lost; or restore a backup: \`npx seedraft restore --help\``
  );
}

export function otherVoters(id: MemberId, { members }: Configuration): readonly Member[] {
  return members.filter((member) => member.role === 'voter' && member.id !== id);
}

/**
 * The remedy for a running member that waits for lost entries. It follows a message that names
 * them.
 */
export function repairRemedy(
  directory: string,
  id: MemberId,
  configuration: Configuration,
): string {
  const force = forcingCommand(directory);
  const others = otherVoters(id, configuration);
  if (others.length === 0) {
    return (
      'No other voter has the missing entries, so this member waits. Stop the member, then continue without those entries, which keeps everything else: ' +
      `\`${force}\` (lists the lost entries and asks before it changes anything); or restore a backup: \`npx seedraft restore --help\``
    );
  }
  const names = others.map(({ name, id: other }) => name || `member ${other}`).join(', ');
  return (
    'Until a leader has sent the missing entries, this member neither votes nor acknowledges entries. ' +
    `If all voters run (${names} too) and there is still no leader, a majority is damaged: stop all members, copy the data directories of the others to this host, ` +
    `and let this member continue with everything that is intact in any of them: \`${force} --also COPY...\``
  );
}

/**
 * The remedy for a member that must not start again, because its id is not safe to use. `id` and
 * `configuration` are null if unknown.
 */
export function remedyFor(
  directory: string,
  id: MemberId | null,
  configuration: Configuration | null,
): string {
  const members = configuration?.members ?? [];
  const own = members.find((member) => member.id === id);
  const others = members.filter((member) => member.id !== id);
  const force = `\`${forcingCommand(directory)}\``;
  if (own !== undefined && !others.some(({ role }) => role === 'voter')) {
    return `This member was the only voter, so no other member can replace its data. Run ${force}, which keeps everything that is intact, and first lists what is lost; or restore a backup: \`npx seedraft restore --help\``;
  }

  const endpoints = others.map(({ clientAddress }) => clientAddress).filter((one) => one !== '');
  const join = [
    'npx seedraft serve --data NEW_DIRECTORY',
    `--join ${endpoints.join(',') || 'CLIENT_ADDRESS_OF_ANOTHER_MEMBER'}`,
    `--peer-listen ${own?.peerAddress || 'ITS_OLD_ADDRESS'}`,
    `--client-listen ${own?.clientAddress || 'ITS_OLD_ADDRESS'}`,
  ].join(' ');
  return (
    'This member may have lost the record of its votes, so a new member must take its place. No data is lost while a majority of the members is up. Run ' +
    `\`${join}\`. If a majority is damaged, run ${force} with --also and the directories of the other members`
  );
}

export function forcingCommand(directory: string, others: readonly string[] = []): string {
  const words = others.length === 0 ? [directory] : [directory, '--also', ...others];
  return `npx seedraft debug force-configuration ${words.map(quoted).join(' ')}`;
}

function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
