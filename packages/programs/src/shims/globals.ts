/**
 * Replacements for globals that would connect a program with the real machine. Those that tell the
 * time are in time.ts.
 */
import { Duplex } from 'node:stream';
import { GLOBAL_NAMES } from '../loader/program.ts';
import type { Chance } from './crypto.ts';
import { zlib } from './zlib.ts';

type Values = Readonly<Record<string, unknown>>;

type Binary = ArrayBufferView | ArrayBuffer;
interface WebAssemblyTypes {
  readonly Module: new (bytes: Binary) => object;
  readonly Instance: new (module: object, imports?: object) => object;
}
const { WebAssembly: real } = globalThis as unknown as { WebAssembly: WebAssemblyTypes };

/** Compiles synchronously, since a run cannot wait for Node's compiler threads. */
export const webAssembly: object = Object.create(real, {
  compile: { value: async (bytes: Binary) => new real.Module(bytes) },
  instantiate: {
    value: async (source: Binary | object, imports?: object) => {
      if (source instanceof real.Module) return new real.Instance(source, imports);
      const module = new real.Module(source as Binary);
      return { module, instance: new real.Instance(module, imports) };
    },
  },
});

/** A `WeakRef` that never collects its target, since garbage collection is not deterministic. */
export class StrongRef<T> {
  readonly #target: T;
  constructor(target: T) {
    this.#target = target;
  }
  deref(): T {
    return this.#target;
  }
}

export class IdleRegistry {
  register(): void {}
  unregister(): boolean {
    return false;
  }
}

/** Creates `CompressionStream` or `DecompressionStream`. Node's own would use other threads. */
export function compressionOf(direction: '' | 'De') {
  const TYPES: Values = {
    gzip: direction ? 'Gunzip' : 'Gzip',
    deflate: direction ? 'Inflate' : 'Deflate',
  };
  return class {
    readonly readable: unknown;
    readonly writable: unknown;
    constructor(format: string) {
      const type = TYPES[format] ?? (direction ? 'InflateRaw' : 'DeflateRaw');
      const make = zlib[`create${type as string}`] as () => Duplex;
      Object.assign(this, Duplex.toWeb(make()));
    }
  };
}

/** The program's own `globalThis`, with the simulated globals. It keeps what the program sets. */
export function globalThisOf(globals: object): object {
  const target = Object.defineProperties({}, Object.getOwnPropertyDescriptors(globals));
  const own: object = new Proxy(target as Record<string | symbol, unknown>, {
    has: (_, key) => Reflect.has(target, key) || (typeof key === 'string' && key in globalThis),
    get: (_, key) => {
      if (key === 'globalThis' || key === 'global') return own;
      if (Reflect.has(target, key)) return Reflect.get(target, key);
      return typeof key === 'symbol' ? undefined : Reflect.get(globalThis, key);
    },
  });
  return own;
}

export function mathOf(host: Chance): Math {
  const own = Object.create(Object.prototype, Object.getOwnPropertyDescriptors(Math)) as Math;
  Object.defineProperty(own, 'random', { value: () => host.chance() / 2 ** 32 });
  return own;
}

/** Code that a program generates sees the program's globals. */
export function functionOf(globals: Values): object {
  const make = (_: unknown, source: unknown[]): unknown => {
    const body = String(source.at(-1) ?? '');
    if (/^\s*return this;?\s*$/.test(body)) return () => globals.globalThis;
    const names = GLOBAL_NAMES.filter((name) => new RegExp(`\\b${name}\\b`).test(body));
    const text = `return function anonymous(${source.slice(0, -1).join()}\n) {\n${body}\n}`;
    return new Function(...names, text)(...names.map((name) => globals[name]));
  };
  return new Proxy(Function, {
    apply: (_, self, source) => make(self, source),
    construct: make as never,
  });
}
