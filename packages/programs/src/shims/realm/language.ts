/** Replacements for globals that would use real threads, garbage collection or the real clock. */
import { File } from 'node:buffer';
import { Duplex } from 'node:stream';
import { invalidValue } from '../../kernel/errors.ts';
import { IMPORT, rewriteScript } from '../../loader/module-syntax.ts';
import { runningThread } from '../thread-host.ts';

type Binary = ArrayBufferView | ArrayBuffer;
interface WebAssemblyTypes {
  readonly Module: new (bytes: Binary) => object;
  readonly Instance: new (module: object, imports?: object) => object;
}
const { WebAssembly: real } = globalThis as unknown as { WebAssembly: WebAssemblyTypes };

type Source = Response | Promise<Response>;

const bytesOf = async (source: Source): Promise<ArrayBuffer> => await (await source).arrayBuffer();

async function instantiate(source: Binary | object, imports?: object): Promise<object> {
  if (source instanceof real.Module) return new real.Instance(source, imports);
  const module = new real.Module(source as Binary);
  return { module, instance: new real.Instance(module, imports) };
}

/** Compiles synchronously, since a run cannot wait for Node's compiler threads. */
export const webAssembly: object = Object.create(real, {
  compileStreaming: { value: async (source: Source) => new real.Module(await bytesOf(source)) },
  instantiateStreaming: {
    value: async (source: Source, imports?: object) => instantiate(await bytesOf(source), imports),
  },
  compile: { value: async (bytes: Binary) => new real.Module(bytes) },
  instantiate: { value: instantiate },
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

const COMPRESSIONS: Readonly<Record<string, readonly [compress: string, decompress: string]>> = {
  brotli: ['BrotliCompress', 'BrotliDecompress'],
  deflate: ['Deflate', 'Inflate'],
  'deflate-raw': ['DeflateRaw', 'InflateRaw'],
  gzip: ['Gzip', 'Gunzip'],
};

/** Creates `CompressionStream` or `DecompressionStream`. Node's own would use other threads. */
export function compressionOf(direction: '' | 'De'): object {
  return class {
    readonly readable: unknown;
    readonly writable: unknown;
    constructor(format: string) {
      const type = COMPRESSIONS[format]?.[direction === '' ? 0 : 1];
      if (type === undefined) throw invalidValue('format', format);
      const zlib = runningThread()!.builtin('zlib') as Record<string, () => Duplex>;
      Object.assign(this, Duplex.toWeb(zlib[`create${type}`]!()));
    }
  };
}

type FileArguments = ConstructorParameters<typeof File>;

export const SimulatedFile: object = new Proxy(File, {
  construct: (_, args: FileArguments, target) => {
    if (args.length < 2) return Reflect.construct(File, args, target);
    const [parts, name, options] = args;
    if (options !== undefined && typeof options !== 'object')
      return Reflect.construct(File, args, target);
    const { lastModified = runningThread()?.wallMillis(), ...others } = options ?? {};
    return Reflect.construct(File, [parts, name, { ...others, lastModified }], target);
  },
});

const RealFunction = Function;

function generate(source: readonly unknown[], target: object = RealFunction): unknown {
  const host = runningThread();
  const body = String(source.at(-1) ?? '');
  if (host !== null && /^\s*return this;?\s*$/.test(body)) return () => host.globals.globalThis;
  const rewritten = host === null ? body : rewriteScript(body);
  if (host === null || rewritten === body) {
    return Reflect.construct(RealFunction, source, target as () => void);
  }
  const text = `return function anonymous(${source.slice(0, -1).join()}\n) {\n${rewritten}\n}`;
  return new RealFunction(IMPORT, text)(host.loader.importer(`${host.state.cwd}/[eval]`));
}

/** Libraries generate code to call `import()` where a compiler would replace it. */
export const SimulatedFunction: object = new Proxy(RealFunction, {
  apply: (_, __, source) => generate(source),
  construct: (_, source, target) => generate(source, target) as object,
});
