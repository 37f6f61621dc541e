/** Imports of WebAssembly. */
import { urlOf } from './compiler.ts';

interface WebAssemblyTypes {
  readonly Module: {
    new (bytes: Uint8Array, options: object): object;
    imports(module: object): { readonly module: string }[];
    exports(module: object): { readonly name: string; readonly kind: string }[];
  };
}
const { Module } = (globalThis as unknown as { WebAssembly: WebAssemblyTypes }).WebAssembly;

export function compileWasm(bytes: Uint8Array): object {
  const importedStringConstants = 'wasm:js/string-constants';
  return new Module(bytes, { builtins: ['js-string'], importedStringConstants });
}

/** Writes the ES module that instantiates `module`, the contents of `file`. */
export function wrapperOf(file: string, module: object): string {
  const quote = JSON.stringify;
  const imports = [...new Set(Module.imports(module).map((one) => quote(one.module)))];
  return [
    `import source module from ${quote(urlOf(file))};`,
    ...imports.map((name, at) => `import * as import${at} from ${name};`),
    `const imports = { ${imports.map((name, at) => `${name}: import${at}`).join()} };`,
    'const { exports } = new WebAssembly.Instance(module, imports);',
    ...Module.exports(module).map(({ name, kind }, at) => {
      const value = `exports[${quote(name)}]${kind === 'global' ? '.value' : ''}`;
      return `const export${at} = ${value}; export { export${at} as ${quote(name)} };`;
    }),
  ].join('\n');
}
