/** Runs a Node program under strace, and returns what it did to the files below one directory. */
import { execFile } from 'node:child_process';
import { createReadStream, rmSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';

/** Paths are relative to the directory. Each call is listed when it returns. */
export type Call =
  | { kind: 'open'; path: string; descriptor: number; flags: string }
  | { kind: 'mkdir' | 'unlink'; path: string }
  | { kind: 'rename' | 'link'; path: string; to: string }
  /** Without an offset, the bytes go to the descriptor's position. */
  | { kind: 'write'; path: string; descriptor: number; bytes: Buffer; offset: number | null }
  | { kind: 'truncate'; path: string; descriptor: number; length: number }
  /** The sync covers the calls before the position `began` in the list. */
  | { kind: 'sync'; path: string; descriptor: number; began: number }
  /** A line that the program has written to its standard output. */
  | { kind: 'print'; line: string };

/** A name with `?` may be unknown on a platform: arm64 has only the calls that end with `at`. */
const TRACED =
  'openat,?mkdir,mkdirat,?rmdir,?unlink,unlinkat,?rename,?renameat,renameat2,?link,linkat,' +
  'write,pwrite64,ftruncate,fsync,fdatasync';

export async function recordCalls(root: string, args: readonly string[]): Promise<Call[]> {
  const output = `${root}.strace`;
  const options = ['-f', '--seccomp-bpf', '-qq', '-y', '-xx', '-s', '16777216', '-o', output];
  const command = [...options, '-e', `trace=${TRACED}`, process.execPath, ...args];
  await promisify(execFile)('strace', command, { env: { ...process.env, UV_USE_IO_URING: '0' } });

  const calls: Call[] = [];
  const unfinished = new Map<string, { start: string; began: number }>();
  for await (const line of createInterface({ input: createReadStream(output) })) {
    const [, thread = '', resumed, text = ''] = /^(\d+) +(<\.\.\. \w+ resumed>)?(.*)$/.exec(line)!;
    if (text.endsWith(' <unfinished ...>')) {
      unfinished.set(thread, { start: text.slice(0, text.lastIndexOf(' <')), began: calls.length });
      continue;
    }
    const { start, began } = resumed ? unfinished.get(thread)! : { start: '', began: calls.length };
    const call = parseCall(start + text, root, began);
    if (call !== null) calls.push(call);
  }
  rmSync(output);
  return calls;
}

/** Returns null for a call that failed, or concerns no file below `root`. */
function parseCall(text: string, root: string, began: number): Call | null {
  const [, name, list = '', returned] = /^(\w+)\((.*)\) += (\d+)/.exec(text) ?? [];
  if (name === undefined) return null;
  const args = list.split(', ');
  const [first = '', second = '', third = '', fourth] = args;
  const descriptor = Number.parseInt(first, 10);
  if (name === 'write' && descriptor === 1) return { kind: 'print', line: `${bytesOf(second)}` };

  const named = Number.isNaN(descriptor) ? args.filter((arg) => arg.startsWith('"')) : [first];
  const [file = '', to = file] = named.map((arg) => path.relative(root, `${bytesOf(arg)}`));
  if (to.startsWith('..')) return null;
  switch (name.replace(/at2?$/, '')) {
    case 'open':
      return { kind: 'open', path: file, descriptor: Number(returned), flags: third };
    case 'mkdir':
      return { kind: 'mkdir', path: file };
    case 'rmdir':
    case 'unlink':
      return { kind: 'unlink', path: file };
    case 'rename':
      return { kind: 'rename', path: file, to };
    case 'link':
      return { kind: 'link', path: file, to };
    case 'ftruncate':
      return { kind: 'truncate', path: file, descriptor, length: Number(second) };
    case 'fsync':
    case 'fdatasync':
      return { kind: 'sync', path: file, descriptor, began };
    default: {
      const bytes = bytesOf(second).subarray(0, Number(returned));
      const offset = name === 'pwrite64' ? Number(fourth) : null;
      return { kind: 'write', path: file, descriptor, bytes, offset };
    }
  }
}

/** Decodes a string such as `"\x2f\x61"`, or the path of a descriptor such as `5<\x2f\x61>`. */
function bytesOf(argument: string): Buffer {
  return Buffer.from(argument.slice(argument.indexOf('\\')).replaceAll('\\x', ''), 'hex');
}
