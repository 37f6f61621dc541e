/**
 * Refusals to use a data directory or a backup: a code for programs, and a message with cause and
 * remedy.
 */

export type RefusalCode =
  /** Another process, or this one, has the directory open. */
  | 'DIRECTORY_LOCKED'
  /** The newest vote or acknowledged entries cannot be proven to be intact. */
  | 'DIRECTORY_DAMAGED'
  | 'FORMAT_NEWER'
  /**
   * The directory belongs to an unexpected member, or its files belong to different
   * members.
   */
  | 'IDENTITY_MISMATCH'
  /**
   * An error of the operating system: permissions, a file instead of a directory, a full or broken
   * disk.
   */
  | 'DIRECTORY_UNUSABLE'
  /** The directory already holds a member, which is never overwritten. */
  | 'DIRECTORY_NOT_EMPTY'
  /** The directory holds no member, or one that never stored anything. */
  | 'DIRECTORY_EMPTY'
  /** A member used the directory, but its store is missing. */
  | 'STORE_MISSING'
  /** The file exists, and is never overwritten without a request. */
  | 'FILE_EXISTS'
  /** An error of the operating system, as for directories. */
  | 'FILE_UNUSABLE'
  | 'NOT_A_BACKUP'
  /** Revisions cannot jump ahead by this amount. */
  | 'INVALID_JUMP'
  /** The file is incomplete or was changed. */
  | 'BACKUP_DAMAGED';

export interface Refused {
  readonly outcome: 'refused';
  readonly code: RefusalCode;
  readonly sentence: string;
}

export function refused(code: RefusalCode, message: string): Refused {
  return { outcome: 'refused', code, sentence: message };
}

const ADVICE: Readonly<Record<string, string>> = {
  ENOENT: 'check the path',
  EACCES: 'grant this user access to it',
  EPERM: 'grant this user access to it',
  EROFS: 'mount its file system for writing',
  ENOTDIR: 'name a directory',
  EEXIST: 'name a directory',
  ENOSPC: 'free space on that disk',
  EDQUOT: 'raise the quota or free space',
  EIO: "the disk is failing: replace it, then let a new member take this one's place: `npx seedraft serve --join ADDRESS --data NEW_DIRECTORY`",
  EBUSY: 'end the program that has it open, or exclude it from the virus scanner',
  LEVEL_IO_ERROR: 'fix the cause of that error, and start the member again',
  LEVEL_NO_BINARY:
    'use Node for x64 on Windows, or an image with glibc in place of Alpine, or compile LevelDB with `npm rebuild classic-level`',
  EMFILE: 'raise the limit of open files',
  ENFILE: 'raise the limit of open files',
};

/**
 * Converts errors of the operating system and of LevelDB to refusals. Any other error is a bug, and
 * is thrown again.
 */
export function refusalOf(thrown: unknown, directory: string): Refused {
  const code = codeOf(thrown);
  if (code === null || !(thrown instanceof Error)) throw thrown;
  const { message } = thrown;
  if (code === 'LEVEL_LOCKED') return lockedRefusal(directory);
  if (code === 'LEVEL_CORRUPTION') {
    // All files were verified just before, so memory or disk return different bytes each time.
    const reason = `${directory} passed all checks, but LevelDB cannot open it (${message}): check the memory and disk of this host, then let a new member take this one's place: \`npx seedraft serve --join ADDRESS --data NEW_DIRECTORY\``;
    return refused('DIRECTORY_DAMAGED', reason);
  }
  const isFull = /No space left|not enough space on the disk/.test(message);
  const advice = adviceOn(isFull ? 'ENOSPC' : code);
  return refused('DIRECTORY_UNUSABLE', `${directory} cannot be used (${message}): ${advice}`);
}

/** Like `refusalOf`, for a file. */
export function fileRefusalOf(thrown: unknown, file: string): Refused {
  const code = codeOf(thrown);
  if (code === null || !(thrown instanceof Error)) throw thrown;
  return refused('FILE_UNUSABLE', `${file} cannot be used (${thrown.message}): ${adviceOn(code)}`);
}

function adviceOn(code: string): string {
  return ADVICE[code] ?? 'see the error of the operating system';
}

export function lockedRefusal(directory: string): Refused {
  return refused(
    'DIRECTORY_LOCKED',
    `${directory} is in use by another process: is this member running already? Stop it first`,
  );
}

/** The code of an error of the operating system or of LevelDB; null for other errors. */
export function codeOf(thrown: unknown): string | null {
  if (!(thrown instanceof Error) || !('code' in thrown)) return null;
  return typeof thrown.code === 'string' && /^(E[A-Z0-9]+|LEVEL_[A-Z_]+)$/.test(thrown.code)
    ? thrown.code
    : null;
}

/** Returns `fallback` after an error of the operating system. */
export function orElse<T>(fallback: T, read: () => T): T {
  try {
    return read();
  } catch (thrown) {
    if (codeOf(thrown) === null) throw thrown;
    return fallback;
  }
}
