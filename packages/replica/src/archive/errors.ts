export type ArchiveErrorCode =
  | 'ARCHIVE_GAP'
  | 'ARCHIVE_DAMAGED'
  | 'ARCHIVE_MIXED'
  | 'FORMAT_NEWER'
  | 'OUT_OF_RANGE'
  | 'DATES_DIFFER'
  | 'CODE_CHANGED'
  | 'MACHINE_DIFFERS'
  | 'REPLAY_DIFFERS';

/** The archive cannot give the state that was asked for. */
export class ArchiveError extends Error {
  override readonly name = 'ArchiveError';
  readonly code: ArchiveErrorCode;

  constructor(code: ArchiveErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

export const gapAfter = (index: number): ArchiveError =>
  new ArchiveError('ARCHIVE_GAP', `the archive has a gap after entry ${index}`);
