/** Read-only files, by their absolute path on a machine. */

export interface ImageEntry {
  readonly kind: 'file' | 'folder' | 'link';
  readonly size: number;
  readonly mode: number;
  /** The absolute path that a link leads to. */
  readonly target?: string;
}

export interface Image {
  /** Like `lstat`. Returns null if nothing is there. */
  stat(path: string): ImageEntry | null;
  /** The sorted names in a folder. */
  list(path: string): readonly string[];
  /** The caller must not modify the bytes. */
  read(path: string): Uint8Array;
}
