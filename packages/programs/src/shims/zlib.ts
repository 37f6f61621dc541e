/**
 * `node:zlib` for programs: Node's own, but it compresses within the turn instead of on another
 * thread.
 */
import realZlib from 'node:zlib';

type Write = (...args: unknown[]) => void;
interface Handle {
  write: Write;
  readonly writeSync: Write;
}
interface Stream {
  readonly _handle: Handle;
  readonly destroyed: boolean;
}
type Binding = Readonly<Record<'Zlib', { prototype: { init: Write } }>>;
type Make = new (...args: unknown[]) => Stream;

let onWritten: ((this: Handle) => void) | null = null;

/** Captures the callback that Node runs after a write, which it passes only to native code. */
function continuation(): (this: Handle) => void {
  const { binding } = process as unknown as { binding(name: 'zlib'): Binding };
  const { prototype } = binding('zlib').Zlib;
  const { init } = prototype;
  let found: unknown;
  prototype.init = function (this: unknown, ...args) {
    found = args.find((arg) => typeof arg === 'function');
    Reflect.apply(init, this, args);
  };
  realZlib.createDeflate().close();
  prototype.init = init;
  return found as (this: Handle) => void;
}

function withinTheTurn(stream: Stream): Stream {
  onWritten ??= continuation();
  const { _handle: handle } = stream;
  handle.write = (...args) => {
    handle.writeSync(...args);
    process.nextTick(() => {
      if (!stream.destroyed) onWritten!.call(handle);
    });
  };
  return stream;
}

function create(): Readonly<Record<string, unknown>> {
  const real = realZlib as unknown as Readonly<Record<string, unknown>>;
  const own: Record<string, unknown> = { ...real };
  for (const [name, value] of Object.entries(real)) {
    const sync = real[`${name}Sync`] as ((...args: unknown[]) => unknown) | undefined;
    if (sync !== undefined) {
      own[name] = (...args: unknown[]): void => {
        const done = args.pop() as (error: unknown, result?: unknown) => void;
        try {
          const result = sync(...args);
          process.nextTick(done, null, result);
        } catch (error) {
          process.nextTick(done, error);
        }
      };
    }
    const make = real[`create${name}`] === undefined ? undefined : (value as Make);
    if (make === undefined) continue;
    const construct = (_: unknown, args: unknown[], target: Make): Stream =>
      withinTheTurn(Reflect.construct(make, args, target));
    const type: Make = new Proxy(make, {
      construct,
      apply: (_, __, args) => new type(...args),
    }) as Make;
    own[name] = type;
    own[`create${name}`] = (options: unknown) => new type(options);
  }
  return own;
}

export const zlib = create();
