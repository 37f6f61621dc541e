/** Reports rows that have failed their check. */
import type { Replica } from '../../../replica/src/index.ts';
import type { NodeEnvironment } from '../node-environment.ts';
import { acceptFileIn } from '../storage/verdict-files.ts';

const CAUSE =
  'The rows on the disk of this member fail their check (STATE_CORRUPT), so it may have served old or deleted values. The cause is not your code, but LevelDB under seedraft 0.8.0 or earlier, or the disk.';

/** The problem STATE_CORRUPT, or null. */
export function describeCorruption(environment: NodeEnvironment, replica: Replica): string | null {
  const { corruption, id } = replica;
  if (corruption === null) return null;

  const { source } = corruption;
  if (source === id)
    return `${CAUSE} An operator has accepted the rows as they are, so their digest and indexes are being rebuilt.`;
  if (source !== 0) return `${CAUSE} The rows are being replaced by those of member ${source}.`;
  const { members } = replica.raft.configuration;
  const isOnlyVoter = members.every((member) => (member.role === 'voter') === (member.id === id));
  const promotion = isOnlyVoter
    ? ' This member is the only voter, so first promote a learner with `npx seedraft member promote ID`.'
    : '';
  const when =
    members.length === 1
      ? '. No other member has a copy, so'
      : ` until another member has passed its check, and then copies that member's rows.${promotion} If all members report this problem,`;
  return (
    `${CAUSE} This member keeps its rows, and serves no commands or reads${when} restore a backup that passes \`npx seedraft backup --check\`, or accept the rows of one member as they are: create the file ${acceptFileIn(environment.options.directory)} while that member runs. ` +
    "See 'Corrupt rows' in docs/operating/disaster-recovery.md"
  );
}
