/**
 * Limits the number of client connections across all protocols. Clients share the process's file
 * descriptors with things that must not fail: the store's next log file, the peers and /metrics. So
 * they may use the descriptors that are free when the member starts, minus a reserve.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';

/**
 * The reserve is a share of the free descriptors, up to a limit. A state on disk keeps up to 96 of
 * them open (level/held-files.ts of the store).
 */
const RESERVED_SHARE = 0.4;
const MAX_RESERVED = 352;
/** How long a refusal is reported as a problem, ms. */
export const PROBLEM_MS = 10_000;

export interface OpenFiles {
  readonly limit: number;
  readonly open: number;
}

export interface ConnectionMetrics {
  readonly openFilesLimit: number;
  readonly connections: number;
  readonly mostConnections: number;
  readonly refusedTotal: number;
}

export class ConnectionLimit {
  readonly #limit: number;
  readonly #maxConnections: number;
  #taken = 0;
  #refused = 0;
  #refusedAt = -Infinity;
  /** Describes the latest refusal by a full port. Null if file descriptors ran out instead. */
  #fullPort: string | null = null;

  /** Without `files` (the system does not report them), only the settings limit connections. */
  constructor(files: OpenFiles | null) {
    this.#limit = files?.limit ?? Infinity;
    const left = this.#limit - (files?.open ?? 0);
    this.#maxConnections = Math.max(
      1,
      Math.floor(left - Math.min(left * RESERVED_SHARE, MAX_RESERVED)),
    );
  }

  /** Counts a new connection. If the limit is reached, closes it and returns false. */
  admit(socket: Socket): boolean {
    if (this.#taken >= this.#maxConnections) {
      this.#refused += 1;
      this.#refusedAt = performance.now();
      this.#fullPort = null;
      socket.on('error', () => {});
      socket.destroy();
      return false;
    }
    this.#taken += 1;
    socket.once('close', () => {
      this.#taken -= 1;
    });
    return true;
  }

  /** Counts a connection that was refused because its port already has `limit` connections. */
  noteFullPort(port: number, limit: number): void {
    this.#refused += 1;
    this.#refusedAt = performance.now();
    this.#fullPort = `New clients are refused: port ${port} has reached its limit of ${limit} connections. Close unused connections, or spread them over the members.`;
  }

  get metrics(): ConnectionMetrics {
    return {
      openFilesLimit: this.#limit,
      connections: this.#taken,
      mostConnections: this.#maxConnections,
      refusedTotal: this.#refused,
    };
  }

  /** Describes recent refusals for an operator. Returns null if there were none. */
  problem(): string | null {
    if (performance.now() - this.#refusedAt > PROBLEM_MS) return null;
    if (this.#fullPort !== null) return this.#fullPort;
    return (
      `New clients are refused: ${this.#maxConnections} connections are open, and the rest of the ${this.#limit} files that this process may open is reserved for ` +
      'its disk, its peers and /metrics. Close unused connections, or raise the limit (LimitNOFILE= of systemd, ulimits of Docker, ulimit -n).'
    );
  }
}

/** Keyed by `process`, because each simulated machine has its own. */
const limits = new WeakMap<object, ConnectionLimit>();

/** Returns the limit that all members in this process share, as they share its file descriptors. */
export function connectionLimit(): ConnectionLimit {
  const limit = limits.get(process) ?? new ConnectionLimit(openFiles());
  limits.set(process, limit);
  return limit;
}

/** Reads the descriptor limit and usage. Returns null on systems without /proc. */
function openFiles(): OpenFiles | null {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8');
    const [, limit] = /^Max open files\s+(\d+)/m.exec(limits) ?? [];
    if (limit === undefined) return null;
    return { limit: Number(limit), open: readdirSync('/proc/self/fd').length };
  } catch {
    return null;
  }
}
