/**
 * Errors that stop a member: MemberStopped (the environment failed) and MachineError (the state
 * machine broke its contract). A third one is the core's InvariantError, for bugs in this project.
 * None of them may be caught to continue, since the memory no longer matches the durable state. The
 * driver ends the member, reports the reason, and starts a new one from its disk.
 */
import type { Index, MemberId } from '../../../core/src/index.ts';

/**
 * Why a member stopped. The code of a failed write is passed on (`EIO`, ...): a failed fsync is
 * never repeated, because the kernel may already have dropped the pages. `SNAPSHOT_UNREADABLE`: the
 * snapshot on which the log builds cannot be read. `NEWER_FORMAT`: an entry or a snapshot was
 * written by a later version.
 */
export class MemberStopped extends Error {
  readonly code: string;

  constructor(code: string, message: string, options?: { readonly cause: unknown }) {
    super(message, options);
    this.name = 'MemberStopped';
    this.code = code;
  }
}

/**
 * The state machine threw, returned a promise, or returned a result that cannot be encoded. It
 * would do so on every member, and again after each restart, so it must be corrected first.
 */
export class MachineError extends Error {
  /** The index of the entry being applied, or 0 in a query, a snapshot or a restore. */
  readonly index: number;

  constructor(index: number, message: string, options?: { readonly cause: unknown }) {
    super(index === 0 ? message : `entry ${index}: ${message}`, options);
    this.name = 'MachineError';
    this.index = index;
  }
}

/** The `snapshot` of a class threw. That stops a member which needs one, but only fails a backup. */
export class SnapshotThrew extends MachineError {}

/** The state cannot be encoded as it is. The member goes on without this snapshot. */
export class SnapshotRefused extends Error {}

export function stoppedBefore(id: MemberId, cause: unknown): MemberStopped {
  return new MemberStopped('STOPPED', `member ${id} has stopped and answers no more`, {
    cause: cause,
  });
}

/**
 * The error for a damaged or unreadable row. The next start fetches the state from another member.
 */
export function rowsUnreadable(id: MemberId, code: string): MemberStopped {
  return new MemberStopped(
    code,
    `member ${id} cannot read its state from the disk (${code}) and stops. At its next start, it fetches the state from another member. ` +
      'A cluster of one member must be restored from a backup: `npx seedraft restore --help`',
  );
}

/**
 * The error for committed entries that cannot be read back. The next start verifies the whole log.
 */
export function logUnreadable(id: MemberId, index: Index): MemberStopped {
  return new MemberStopped(
    'EIO',
    `member ${id} cannot read entry ${index} back from its log and stops: restart it, and it verifies its log`,
  );
}

/**
 * The error for a failed write. It is not retried: the kernel may have dropped the pages, so a
 * second fsync could succeed without writing them.
 */
export function writeFailed(id: MemberId, code: string): MemberStopped {
  return new MemberStopped(
    code,
    `member ${id} could not make a write durable (${code}) and stops: restart it, and it recovers from what is on its disk`,
  );
}
