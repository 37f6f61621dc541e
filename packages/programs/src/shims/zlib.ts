/** `node:zlib`: Node's own, but it computes at once and answers after a drawn time. */
import process from 'node:process';
import realZlib from 'node:zlib';
import { assertType } from '../kernel/errors.ts';
import type { ThreadHost } from './thread-host.ts';

type Callable = (...args: unknown[]) => unknown;
interface Handle {
  write: Callable;
  readonly writeSync: Callable;
}
interface Stream {
  readonly _handle: Handle;
  readonly destroyed: boolean;
}
type Binding = Readonly<Record<'Zlib', { prototype: { init: Callable } }>>;
type Make = new (...args: unknown[]) => Stream;

/** The header of gzip names the operating system in this byte. */
const SYSTEM_AT = 9;
const UNIX = 3;

function gzipSync(...args: Parameters<typeof realZlib.gzipSync>): unknown {
  const result = realZlib.gzipSync(...args) as Buffer | { readonly buffer: Buffer };
  (Buffer.isBuffer(result) ? result : result.buffer)[SYSTEM_AT] = UNIX;
  return result;
}

const real: Readonly<Record<string, unknown>> = { ...realZlib, gzipSync };
let onWritten: ((this: Handle) => void) | null = null;

/** Captures the callback that Node runs after a write, which it passes only to native code. */
function continuation(): (this: Handle) => void {
  const { binding } = process as unknown as { binding(name: 'zlib'): Binding };
  const { prototype } = binding('zlib').Zlib;
  const { init } = prototype;
  let found: unknown;
  prototype.init = function (this: unknown, ...args) {
    found = args.find((arg) => typeof arg === 'function');
    return Reflect.apply(init, this, args);
  };
  realZlib.createDeflate().close();
  prototype.init = init;
  return found as (this: Handle) => void;
}

function streamClassOf(host: ThreadHost, make: Make): Make {
  const simulate = (stream: Stream): Stream => {
    onWritten ??= continuation();
    const { _handle: handle } = stream;
    let isAtHeader = make === real.Gzip;
    handle.write = (...given) => {
      handle.writeSync(...given);
      const [output, offset] = given.slice(4) as [Buffer, number];
      if (isAtHeader) output[offset + SYSTEM_AT] = UNIX;
      isAtHeader = false;
      host.afterWork('light', () => {
        if (!stream.destroyed) onWritten!.call(handle);
      });
    };
    return stream;
  };
  return new Proxy(make, {
    construct: (_, args, target) => simulate(Reflect.construct(make, args, target) as Stream),
    // Node's classes may be called without `new`, or on an object that inherits from them.
    apply: (_, self, args) => simulate((Reflect.apply(make, self, args) ?? self) as Stream),
  }) as Make;
}

function withCallback(host: ThreadHost, sync: Callable): Callable {
  return (...args) => {
    const done = args.pop() as Callable;
    assertType('callback', done, 'function');
    try {
      const result = sync(...args);
      host.afterWork('light', () => done(null, result));
    } catch (error) {
      if (error instanceof TypeError) throw error;
      host.afterWork('light', () => done(error));
    }
  };
}

export function zlibOf(host: ThreadHost): object {
  const own: Record<string, unknown> = { gzipSync };
  for (const name of Object.keys(real)) {
    const { [`${name}Sync`]: sync, [`create${name}`]: create } = real;
    // An archive would get the real date.
    if (name === 'createZipArchive') continue;
    if (sync !== undefined) own[name] = withCallback(host, sync as Callable);
    if (create === undefined) continue;
    const type = streamClassOf(host, real[name] as Make);
    own[name] = type;
    own[`create${name}`] = (options: unknown) => new type(options);
  }
  return own;
}
