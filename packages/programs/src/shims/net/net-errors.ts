/** The errors of system calls on sockets, in the form that Node gives them on Linux. */
import { inspect } from 'node:util';
import { codedError } from '../../kernel/errors.ts';

const ERRORS = {
  EACCES: [-13, 'permission denied'],
  EADDRINUSE: [-98, 'address already in use'],
  EADDRNOTAVAIL: [-99, 'address not available'],
  ECANCELED: [-125, 'operation canceled'],
  ECONNREFUSED: [-111, 'connection refused'],
  ECONNRESET: [-104, 'connection reset by peer'],
  EINVAL: [-22, 'invalid argument'],
  ENETUNREACH: [-101, 'network is unreachable'],
  ENOENT: [-2, 'no such file or directory'],
  EPIPE: [-32, 'broken pipe'],
  ETIMEDOUT: [-110, 'connection timed out'],
} as const;

export type ErrorCode = keyof typeof ERRORS;

interface Place {
  readonly address: string;
  readonly port?: number | undefined;
}

const textOf = ({ address, port = 0 }: Place): string =>
  port > 0 ? `${address}:${port}` : address;

export function systemError(code: ErrorCode, syscall: string, place?: Place): Error {
  const [errno, description] = ERRORS[code];
  const reason = syscall === 'listen' ? `${code}: ${description}` : code;
  const error = new Error(`${syscall} ${reason}${place ? ` ${textOf(place)}` : ''}`);
  Object.assign(error, { errno, code, syscall }, place && { address: place.address });
  return place?.port ? Object.assign(error, { port: place.port }) : error;
}

/** An error that has a code but no number. */
export function plainError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

export function portOf(name: string, given: unknown): number {
  const isText = typeof given === 'string' && given.trim() !== '';
  const port = isText || typeof given === 'number' ? Number(given) : Number.NaN;
  if (Number.isInteger(port) && port >= 0 && port <= 0xffff) return port;
  const received = given == null ? given : `type ${typeof given} (${inspect(given)})`;
  const message = `${name} should be >= 0 and < 65536. Received ${received}.`;
  throw codedError(RangeError, 'ERR_SOCKET_BAD_PORT', message);
}
