/** Errors of system calls on files, with the numbers of Linux and the messages of Node. */

const ERRORS = {
  EACCES: [13, 'permission denied'],
  EBADF: [9, 'bad file descriptor'],
  EBUSY: [16, 'resource busy or locked'],
  EEXIST: [17, 'file already exists'],
  EINVAL: [22, 'invalid argument'],
  EIO: [5, 'i/o error'],
  EISDIR: [21, 'illegal operation on a directory'],
  ELOOP: [40, 'too many symbolic links encountered'],
  EMFILE: [24, 'too many open files'],
  ENAMETOOLONG: [36, 'name too long'],
  ENOENT: [2, 'no such file or directory'],
  ENOSPC: [28, 'no space left on device'],
  ENOTDIR: [20, 'not a directory'],
  ENOTEMPTY: [39, 'directory not empty'],
  ENOTSUP: [95, 'operation not supported on socket'],
  ENXIO: [6, 'no such device or address'],
  EPERM: [1, 'operation not permitted'],
} as const;

export type Code = keyof typeof ERRORS;

export const errnoOf = (code: Code): number => ERRORS[code][0];

export function fileError(code: Code, syscall: string, path?: string, dest?: string): Error {
  const from = path === undefined ? '' : ` '${path}'`;
  const to = dest === undefined ? '' : ` -> '${dest}'`;
  // The frames of the simulated file system would leave no room for those of the program.
  const { stackTraceLimit } = Error;
  Reflect.set(Error, 'stackTraceLimit', 3 * stackTraceLimit);
  const error = new Error(`${code}: ${ERRORS[code][1]}, ${syscall}${from}${to}`);
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit);
  return Object.assign(
    error,
    { errno: -errnoOf(code), code, syscall },
    path !== undefined && { path },
    dest !== undefined && { dest },
  );
}

/** Returns the code of a failed system call. Throws any other error again. */
export function codeOf(error: unknown): Code {
  const { code = '' } = error as NodeJS.ErrnoException;
  if (code in ERRORS) return code as Code;
  throw error;
}
