/** The host's interface for sockets and servers, and parsing of the arguments of Node's calls. */
import type { ResolverHost } from '../../kernel/resolver.ts';
import type { TcpStack } from '../../kernel/tcp.ts';

/** The host's interface for the sockets of its program. */
export interface NetHost extends ResolverHost {
  /** Microseconds on the host's clock since it was started. */
  micros(): number;
  readonly address: string;
  /** Sockets, servers and threads that keep the program running. */
  readonly handles: Set<object>;
  readonly tcp: Pick<TcpStack, 'dial' | 'listen' | 'unlisten' | 'freePort'>;
}

export interface Target {
  readonly port?: number | string;
  readonly host?: string;
  readonly path?: string | null;
  readonly noDelay?: boolean;
  readonly keepAlive?: boolean;
  readonly keepAliveInitialDelay?: number;
  readonly timeout?: number;
}

export type Listener = () => void;

export function systemError(code: string, call: string, where: string): NodeJS.ErrnoException {
  const error: NodeJS.ErrnoException = new Error(`${call} ${code}${where && ` ${where}`}`);
  error.code = code;
  error.syscall = call;
  return error;
}

/** Parses `(port, host?, onDone?)`, `(options, onDone?)` and the mixtures that Node accepts. */
export function targetOf(args: readonly unknown[]): Target {
  const [first, second] = args;
  if (typeof first === 'object' && first !== null) return first as Target;
  if (typeof first === 'string' && Number.isNaN(Number(first))) return { path: first };
  return {
    port: first as number | string,
    ...(typeof second === 'string' && { host: second }),
  };
}

export function callbackOf(args: readonly unknown[]): Listener | undefined {
  return args.find((arg): arg is Listener => typeof arg === 'function');
}
