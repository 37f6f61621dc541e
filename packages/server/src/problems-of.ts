import type { MemberStatus, Problem } from '../../wire/src/index.ts';

/** A member's problems, without those in the fields `damaged` and `founding`. */
export function problemsOf({ problems }: MemberStatus): readonly Problem[] {
  return problems.filter(({ code }) => code !== 'DAMAGED' && code !== 'FOUNDING');
}

export const corruptionIn = ({ problems }: MemberStatus): Problem | undefined =>
  problems.find(({ code }) => code === 'STATE_CORRUPT');

/** The problem for which a member answers nothing from its state, if any. */
export const wrongStateIn = (status: MemberStatus): Problem | undefined =>
  corruptionIn(status) ??
  status.problems.find(({ code, subject }) => code === 'STATE_DIVERGED' && +subject === status.id);

/** Whether a member that has this problem stores or commits no entries. */
export const blocksWrites = ({ code }: Problem): boolean =>
  code === 'DISK_FULL' || code === 'DISK_SLOW' || code === 'COMMITS_STALLED';

/**
 * For the port for monitoring, which needs no token. A row's key may be a secret, such as a
 * session's, and the owner of an effect may be an email address.
 */
export const withoutKeysAndOwners = (status: MemberStatus): MemberStatus => ({
  ...status,
  problems: status.problems.map(({ rowKey: _, ...problem }) => problem),
  ...(status.rows?.builtIn && {
    rows: {
      ...status.rows,
      builtIn: {
        ...status.rows.builtIn,
        backlogs: status.rows.builtIn.backlogs.map(({ failingOwners: _, ...backlog }) => backlog),
      },
    },
  }),
});
