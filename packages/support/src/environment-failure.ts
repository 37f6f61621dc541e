/**
 * Errors that come from a command's environment, such as permissions, a full disk or a port in use.
 * They are not bugs in seedraft.
 */
import { EXIT } from './exit-codes.ts';
import { reasonOf, writeProblem } from './write-problem.ts';

export interface EnvironmentFailure {
  readonly code: number;
  readonly message: string;
}

const FORBIDDEN: ReadonlySet<string> = new Set(['EACCES', 'EPERM', 'EROFS']);
const FULL: ReadonlySet<string> = new Set(['ENOSPC', 'EDQUOT', 'EFBIG']);
const TOO_MANY_FILES: ReadonlySet<string> = new Set(['EMFILE', 'ENFILE']);

/** Returns the exit code and message for such an error, and null for any other. */
export function environmentFailure(error: unknown): EnvironmentFailure | null {
  const {
    code = '',
    syscall,
    path,
    port,
    address,
  } = (error ?? {}) as NodeJS.ErrnoException & {
    readonly port?: number;
    readonly address?: string;
  };
  const usage = (message: string): EnvironmentFailure => ({ code: EXIT.usage, message });

  if (code === 'ERR_ACCESS_DENIED') {
    const cause = (error as Error).message.replace(/\.$/, '');
    return usage(
      `Node's --permission forbids this command (${cause}); start Node without that flag.`,
    );
  }
  if (syscall === 'uv_cwd') {
    return usage('the working directory no longer exists: change to another one, and try again.');
  }
  if (syscall === 'mkdtemp') {
    return usage(
      `the folder for temporary files ${writeProblem(error)} (${path}); name another one in the variable ${process.platform === 'win32' ? 'TEMP' : 'TMPDIR'}.`,
    );
  }
  if (syscall === 'listen') {
    const why = code === 'EADDRINUSE' ? 'is in use by another process' : `cannot be used (${code})`;
    return usage(`port ${port} of ${address} ${why}; use another port.`);
  }
  if (TOO_MANY_FILES.has(code)) {
    return usage('this process may open no more files; raise the limit (ulimit -n).');
  }
  if (path === undefined || !(FORBIDDEN.has(code) || FULL.has(code))) return null;
  return {
    code: FULL.has(code) ? EXIT.refused : EXIT.usage,
    message: `${path}: ${reasonOf(error)}; fix that cause, or use another path.`,
  };
}
