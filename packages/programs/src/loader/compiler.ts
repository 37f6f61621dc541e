/** Compiles one file to a function. A start of a program calls it, and parses nothing again. */

import { createRequire } from 'node:module';
import { posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Message, TransformOptions } from 'esbuild';
import { cachedCode } from './code-cache.ts';
import type { DecoratorCompiler } from './decorators.ts';
import { enumFault } from './enums.ts';
import { type CompiledModule, CompileError } from './es-modules.ts';
import { MODULE_FORM, SCRIPT_FORM } from './module-syntax.ts';
import { notSimulated } from './refusal.ts';
import type { Resolver } from './resolver.ts';
import { ScriptCache } from './script-cache.ts';
import { registerScript } from './stack-traces.ts';

export interface CompiledScript {
  readonly format: 'commonjs';
  /** Whether the source is TypeScript, whose `export default` is a property of the exports. */
  readonly isTranspiled: boolean;
  readonly run: (...values: unknown[]) => unknown;
}

export type Compiled = CompiledScript | CompiledModule;

/** The options of tsconfig.json that change the emitted code. */
const EMITTING = `alwaysStrict experimentalDecorators jsx jsxFactory jsxFragmentFactory
  jsxImportSource preserveValueImports strict target useDefineForClassFields
  verbatimModuleSyntax`.split(/\s+/);
/** Decorators in the style of NestJS and TypeORM, which do not work without their metadata. */
const NEEDS_METADATA = /^\s*@[A-Z]\w*\(/m;

/** Loads esbuild only for programs that need it. */
export function esbuild(): typeof import('esbuild') {
  return createRequire(import.meta.url)('esbuild') as typeof import('esbuild');
}

export const urlOf = (file: string): string =>
  file.startsWith('data:') ? file : pathToFileURL(file, { windows: false }).href;

export const mayBeModule = (source: string): boolean => /\b(import|export|await)\b/.test(source);

/** Compiles a file for a simulated machine. Throws CompileError if its source is invalid. */
export function compile(
  file: string,
  source: string,
  resolver: Resolver,
  decorators: DecoratorCompiler,
  scripts: ScriptCache,
): Compiled {
  const folder = posix.dirname(file);
  const [, explicit, language] = /\.([cm]?)([jt]sx?)$/i.exec(file) ?? [];
  const byExtension = { c: 'commonjs', m: 'module' }[explicit?.toLowerCase() ?? ''];
  const type = byExtension ?? resolver.packageOf(folder)?.manifest.type;

  if (language === undefined || language.toLowerCase() === 'js') {
    if (type === 'module') return compileModule(file, source, null, scripts);
    try {
      return compileScript(file, source, null, scripts);
    } catch (error) {
      if (byExtension !== undefined || !mayBeModule(source)) throw error;
      return compileModule(file, source, null, scripts);
    }
  }

  const { options = {} } = resolver.tsconfigOf(folder) ?? {};
  const transpile = (format: 'cjs' | 'esm') =>
    transpileFile(file, source, {
      format,
      options,
      decorators,
      loader: language.toLowerCase() as 'ts',
    });
  if (type !== 'module' && !source.includes('import.meta')) {
    try {
      return compileScript(file, ...transpile('cjs'), scripts);
    } catch (error) {
      // Only a module may await at its top level.
      if (!(error instanceof SyntaxError) || !source.includes('await')) throw error;
    }
  }
  return compileModule(file, ...transpile('esm'), scripts);
}

interface Transpiling {
  readonly decorators: DecoratorCompiler;
  readonly format: 'cjs' | 'esm';
  readonly loader: 'ts' | 'tsx' | 'jsx';
  readonly options: Readonly<Record<string, unknown>>;
}

function transpileFile(
  file: string,
  source: string,
  how: Transpiling,
): [code: string, map: string] {
  const plain = withEsbuild(file, source, how);
  const hasMetadata =
    how.options.emitDecoratorMetadata === true && plain[0].includes('__decorateClass');
  const output = hasMetadata ? how.decorators.compile(file, source, optionsForTsc(how)) : null;
  if (output !== null) return output;

  const fault = enumFault(plain[0]);
  if (fault !== null) throw syntaxError(file, fault);
  if (!hasMetadata || !NEEDS_METADATA.test(source)) return plain;
  throw notSimulated(
    `loads ${file} with emitDecoratorMetadata but without TypeScript 5 or 6,`,
    "Compile the project with tsc, and name the output: program('./dist/main.js')",
  );
}

function emittingOptions(options: Transpiling['options']): Record<string, unknown> {
  return Object.fromEntries(EMITTING.map((name) => [name, options[name]]));
}

/** `module` is replaced, so the defaults that the project's value implies are spelled out. */
function optionsForTsc({ format, options }: Transpiling): object {
  const isForNode = /^node/i.test(String(options.module));
  return {
    ...emittingOptions(options),
    module: format === 'cjs' ? 'commonjs' : 'esnext',
    target: options.target ?? (isForNode ? 'es2022' : undefined),
    esModuleInterop: options.esModuleInterop ?? (isForNode || undefined),
    strictNullChecks: options.strictNullChecks,
  };
}

function withEsbuild(
  file: string,
  source: string,
  { format, loader, options }: Transpiling,
): [code: string, map: string] {
  const compilerOptions = emittingOptions(options);
  // tsc turns these into `require` unless the file is a module.
  if (format === 'cjs') delete compilerOptions.verbatimModuleSyntax;
  const settings: TransformOptions = {
    loader,
    format,
    platform: 'node',
    target: 'node26',
    supported: { 'import-source': true },
    sourcemap: 'external',
    sourcesContent: false,
    tsconfigRaw: { compilerOptions },
  };
  try {
    const { code, map } = cachedCode(['transpiled', JSON.stringify(settings), source], () => {
      const { code, map } = esbuild().transformSync(source, settings);
      return { code: { code, map } };
    });
    // Code that was written as a module stays strict.
    const isStrict = format === 'cjs' && /^\s*(import|export)\s/m.test(source);
    return [isStrict ? `'use strict';${code}` : code, map];
  } catch (error) {
    const [first] = (error as { errors?: readonly Message[] }).errors ?? [];
    if (first === undefined) throw error;
    throw syntaxError(file, first.text, first.location);
  }
}

function syntaxError(
  file: string,
  message: string,
  position?: { readonly line: number; readonly column: number } | null,
): SyntaxError {
  const at = position ? `${file}:${position.line}:${position.column + 1}` : file;
  return new CompileError(`${at}: ${message}`);
}

export function compileScript(
  file: string,
  source: string,
  map: string | null,
  scripts = new ScriptCache(),
): CompiledScript {
  try {
    const [run] = scripts.compile(file, source, SCRIPT_FORM);
    registerScript(file, map);
    return { format: 'commonjs', isTranspiled: map !== null, run: run as CompiledScript['run'] };
  } catch (error) {
    // Node puts the position before the stack trace.
    const { stack = '', message } = error as Error;
    const [, line] = /^.*:(\d+)\n/.exec(stack) ?? [];
    throw syntaxError(line === undefined ? file : `${file}:${line}`, message);
  }
}

export function compileModule(
  file: string,
  source: string,
  map: string | null,
  scripts = new ScriptCache(),
): CompiledModule {
  const filename = urlOf(file);
  try {
    const [run, syntax] = scripts.compile(filename, source, MODULE_FORM);
    registerScript(filename, map);
    return { format: 'module', run: run as CompiledModule['run'], ...syntax };
  } catch (error) {
    const { message, loc } = error as Error & { loc?: { line: number; column: number } };
    throw syntaxError(file, message.replace(/ \(\d+:\d+\)$/, ''), loc);
  }
}
