/**
 * Loads seedraft's own modules into a thread from cached bytecode.
 * Files are read and resolved each time, and keep their names and lines in stack traces. A module
 * that Node loads too exists twice.
 */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { type CompiledModule, EsRecord, ForeignRecord, type ModuleRecord } from './es-modules.ts';
import { MODULE_FORM } from './module-syntax.ts';
import { ScriptCache } from './script-cache.ts';

/** zod is the only dependency with many modules. */
const OWN = /^(\.|#|seedraft\/|zod$)/;

const require = createRequire(import.meta.url);

/** The CommonJS build of an ES module has the default export as a property. */
function exportsOf(dependency: string): { default: unknown; named: object } {
  const named = require(dependency);
  return { default: named.__esModule ? named.default : named, named };
}

export class OwnCode {
  readonly scripts = new ScriptCache(import.meta.url);
  /** By URL, and by a specifier that is not relative. */
  readonly #records = new Map<string, ModuleRecord>();

  /** Returns the exports of the module at a URL. */
  async import(url: string): Promise<object> {
    return await evaluate(this.#moduleAt(url));
  }

  #find(specifier: string, parent: string): ModuleRecord {
    if (specifier.startsWith('.')) return this.#moduleAt(new URL(specifier, parent).href);
    const record =
      this.#records.get(specifier) ??
      (OWN.test(specifier)
        ? this.#moduleAt(import.meta.resolve(specifier))
        : new ForeignRecord(() => exportsOf(specifier)));
    this.#records.set(specifier, record);
    return record;
  }

  #moduleAt(url: string): ModuleRecord {
    const known = this.#records.get(url);
    if (known !== undefined) return known;

    const [run, syntax] = this.scripts.compile(
      url,
      readFileSync(new URL(url), 'utf8'),
      MODULE_FORM,
    );
    const importer = async (specifier: string): Promise<unknown> =>
      await (OWN.test(specifier) ? evaluate(this.#find(specifier, url)) : import(specifier));
    const record = new EsRecord(
      {
        file: url,
        find: (specifier) => this.#find(specifier, url),
        loading: (evaluate) => evaluate(),
        importer: () => Object.assign(importer, { meta: { url, resolve: import.meta.resolve } }),
      },
      { format: 'module', run: run as CompiledModule['run'], ...syntax },
    );
    this.#records.set(url, record);
    return record;
  }
}

async function evaluate(record: ModuleRecord): Promise<object> {
  record.load();
  record.link();
  await record.evaluate();
  return record.namespace;
}
