/** `console`, and the standard streams of a program. None of them is a terminal. */
import { Console } from 'node:console';
import { Writable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import type { ThreadHost } from './thread-host.ts';

export function outputOf(host: ThreadHost, fd: 1 | 2): Writable {
  const decoder = new StringDecoder();
  const write = (chunk: Buffer, _encoding: unknown, done: () => void): void => {
    host.write(fd, decoder.write(chunk));
    done();
  };
  // As in Node, the standard streams cannot be closed.
  const stream = new Writable({ write, autoDestroy: false });
  return Object.assign(stream, { fd, _isStdio: true, destroySoon: () => {} });
}

export function consoleOf(host: ThreadHost): object {
  const process = host.builtin('process') as NodeJS.Process;
  const { stdout, stderr } = process;
  const console = new Console({ stdout, stderr, colorMode: false });

  const began = new Map<string, number>();
  const report = (call: string, label: string, data: readonly unknown[]): void => {
    const since = began.get(label);
    if (since === undefined) process.emitWarning(`No such label '${label}' for console.${call}()`);
    else console.log('%s: %sms', label, (host.micros() - since) / 1000, ...data);
  };
  // These only concern a debugger.
  const ignore = (): void => {};
  return Object.assign(console, {
    Console,
    time: (label = 'default') => void began.set(label, host.micros()),
    timeLog: (label = 'default', ...data: unknown[]) => report('timeLog', label, data),
    timeEnd: (label = 'default') => {
      report('timeEnd', label, []);
      began.delete(label);
    },
    profile: ignore,
    profileEnd: ignore,
    timeStamp: ignore,
    context: () => console,
    createTask: () => ({ run: (task: () => unknown) => task() }),
  });
}
