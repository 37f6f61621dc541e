/** What differs between the kinds of servers. */
import type { ServerDefinition, ServerSettings } from '../../define.ts';
import type { Session } from '../sessions/session.ts';

/**
 * The address that servers are told to listen on. It is reserved for documentation (RFC 5737), so
 * a server that runs without the library fails instead of opening a real port.
 */
export const UNREAL_ADDRESS = '192.0.2.1';

/** Enough for a server to start: Valkey sleeps for 30 ms. */
export const STARTUP_MICROS = 100_000;

/** A request of the operator: bytes for a new connection, or an empty file and then a signal. */
export type Order =
  { readonly command: string } | { readonly file: string; readonly signal: NodeJS.Signals };

export interface ServerKind {
  readonly name: string;
  readonly port: number;
  /**
   * Returns a function that creates the sessions of one server, which may learn from each other.
   */
  sessions(): () => Session;

  /** The names of its executable, in order of preference. */
  readonly executables: readonly string[];
  /** Folders outside of PATH in which packages install it, in order of preference. */
  usualFolders(): readonly string[];
  readonly packages: { readonly debian: string; readonly conda: string };
  /** Matches the output of `--version`, with the groups `product` and `version`. */
  readonly versionPattern: RegExp;
  readonly oldestMajor: number;

  /** Settings that seedraft must decide itself. */
  readonly fixedSettings: RegExp;
  /** The arguments for the user's settings, on top of those that the simulation needs. */
  command(definition: ServerDefinition, major: number): readonly string[];
  argumentsOf(settings: ServerSettings): readonly string[];
  /** While the template is made, there is no replica to wait for. */
  readonly withoutReplica: ServerSettings;
  /** After this silence it probes a connection, in seconds. */
  keepAliveOf(settings: ServerSettings): number;
  /** The paths of its log files contain this text. */
  readonly logMarker: string;
  /** The signal with which a service manager stops it. */
  readonly stopSignal: NodeJS.Signals;

  /** The settings of a replica of the server at this address. */
  following(address: string): ServerSettings;
  /** An empty file that makes its data folder that of a replica. */
  readonly replicaFile?: string;
  /** Matches the line that a replica prints once it follows its primary. */
  readonly followsPattern: RegExp;
  readonly promotion: Order;
}
