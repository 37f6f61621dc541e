/** The optional first line of a script, such as `#!lua flags=no-writes`. */
import { failure } from '../codec/arguments.ts';

/** All but the first concern Redis's replicas, cluster and memory, and change nothing here. */
const FLAGS = ['no-writes', 'allow-oom', 'allow-stale', 'no-cluster', 'allow-cross-slot-keys'];

/** Returns the flags of a script, or null without that line. Throws a Failure, worded as by Redis. */
export function flagsOf(source: string): string[] | null {
  if (!source.startsWith('#!')) return null;
  const end = source.indexOf('\n');
  if (end < 0) throw failure('ERR Invalid script shebang');
  const words = source.slice(0, end).trim().split(/\s+/);
  const [engine, ...options] = words.map((word) => word.replace(/^(["'])(.*)\1$/, '$2'));
  if (engine !== '#!lua') throw failure(`ERR Unexpected engine in script shebang: ${engine}`);

  return options.flatMap((option) => {
    if (!option.startsWith('flags=')) throw failure(`ERR Unknown lua shebang option: ${option}`);
    const flags = option === 'flags=' ? [] : option.slice('flags='.length).split(',');
    const unknown = flags.find((flag) => !FLAGS.includes(flag));
    if (unknown !== undefined) throw failure(`ERR Unexpected flag in script shebang: ${unknown}`);
    return flags;
  });
}

/** Blanks the line, so that line numbers stay the same. */
export function withoutShebang(source: string): string {
  return source.startsWith('#!') ? source.replace(/^[^\n]*/, '') : source;
}
