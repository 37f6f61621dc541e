/** What a kernel tells about the calls of its program, for hashes and explanations. */

/** At one end of a connection. */
export type TcpActivity =
  /** `closed` and `reset` are done by this end; with `ended` it learns of the other's close. */
  | { readonly type: 'dialed' | 'accepted' | 'closed' | 'reset' | 'ended' | 'cut' }
  | { readonly type: 'wrote' | 'read'; readonly bytes: Uint8Array }
  /**
   * `length` bytes enter the queue of a bandwidth-limited link, where they wait `queueTime` µs.
   * Another `unsent` bytes are still in the send buffer.
   */
  | {
      readonly type: 'paced';
      readonly length: number;
      readonly unsent: number;
      readonly queueTime: number;
    }
  /** A real server's session was woken by that of the connection `by`, as when it frees a lock. */
  | { readonly type: 'woken'; readonly by: number }
  | { readonly type: 'failed'; readonly code: string };

/** What happens to a datagram at its sender, and at each machine that it reaches. */
export type UdpActivity =
  /** `to` is 0 for an address that no machine has. */
  | { readonly type: 'sent'; readonly to: number }
  /** `unwanted`: no socket accepts the datagram. `overflowed`: the receive buffer is full. */
  | { readonly type: 'read' | 'unwanted' | 'overflowed' };

/** Why a power loss could change a file. */
export type LossCause =
  'unsynced file' | 'unsynced folder' | 'unsynced file and folder' | 'failed fsync';

export type FileActivity = { readonly path: string } & (
  | { readonly type: 'created' | 'truncated' | 'removed' | 'synced' | 'sync failed' }
  | { readonly type: 'wrote'; readonly length: number }
  | { readonly type: 'renamed'; readonly to: string }
  /** A power loss has changed the file. Its size `after` is null if it is gone. */
  | {
      readonly type: 'lost';
      readonly before: number;
      readonly after: number | null;
      readonly cause: LossCause;
    }
);
