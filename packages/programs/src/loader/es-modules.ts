/** Links and evaluates ES modules, which module-syntax.ts has rewritten. */
import { type Import, type ModuleSyntax, SOURCE } from './module-syntax.ts';

export interface CompiledModule extends Omit<ModuleSyntax, 'body'> {
  readonly format: 'module';
  readonly run: (api: unknown) => () => Generator | AsyncGenerator;
}

/** A SyntaxError whose message begins with the file and position. */
export class CompileError extends SyntaxError {}

type Setter = (value: unknown) => void;
type Namespace = Record<string, unknown>;

/** A module that an ES module can import. */
export interface ModuleRecord {
  /** Loads its dependencies, and theirs. */
  load(): void;
  /** Connects imports with exports. All modules of the graph are loaded. */
  link(): void;
  /** Whether it or a dependency awaits at its top level. All modules of the graph are loaded. */
  awaits(seen: Set<ModuleRecord>): boolean;
  /** Returns a promise if it or a dependency awaits at its top level. */
  evaluate(): Promise<void> | undefined;
  /** Calls `set` with each value of an export. Returns false if there is no such export. */
  subscribe(name: string, set: Setter, seen?: Set<ModuleRecord>): boolean;
  /** The names of its exports, as far as they are known. */
  names(seen: Set<ModuleRecord>): string[];
  readonly namespace: Namespace;
}

function newNamespace(): Namespace {
  return Object.create(null, { [Symbol.toStringTag]: { value: 'Module' } }) as Namespace;
}

/** A CommonJS, JSON or built-in module, whose exports are known once it has run. */
export class ForeignRecord implements ModuleRecord {
  readonly namespace = newNamespace();
  readonly #run: () => { readonly default: unknown; readonly named: unknown };
  #subscribers: (readonly [string, Setter])[] | null = [];
  #named: Namespace = {};

  constructor(run: () => { readonly default: unknown; readonly named: unknown }) {
    this.#run = run;
  }

  load(): void {}
  link(): void {}

  awaits(): boolean {
    return false;
  }

  evaluate(): undefined {
    if (this.#subscribers === null) return;
    const { default: value, named } = this.#run();
    this.#named = Object(named) as Namespace;
    for (const name of [...Object.keys(this.#named), 'default'].sort()) {
      const get = (): unknown => (name === 'default' ? value : this.#named[name]);
      Object.defineProperty(this.namespace, name, { get, enumerable: true, configurable: true });
    }

    const subscribers = this.#subscribers ?? [];
    this.#subscribers = null;
    for (const [name, set] of subscribers) this.subscribe(name, set);
  }

  subscribe(name: string, set: Setter): boolean {
    if (this.#subscribers !== null) this.#subscribers.push([name, set]);
    else if (name === 'default') set(this.namespace.default);
    else if (name in this.#named) set(this.#named[name]);
    return true;
  }

  names(): string[] {
    return Object.keys(this.#named);
  }
}

/** What a module needs of its loader. */
export interface ModuleHost {
  readonly file: string;
  /** Returns the record of a static import. */
  find(specifier: string): ModuleRecord;
  /** Returns what `import source` gives. */
  source?(specifier: string): unknown;
  /** Runs the module's top level. */
  loading(run: () => void): void;
  /** Returns the function behind `import()`, with `meta`. */
  importer(): object;
}

export class EsRecord implements ModuleRecord {
  readonly #host: ModuleHost;
  readonly #code: CompiledModule;
  readonly #dependencies = new Map<string, ModuleRecord>();
  #state: 'new' | 'loaded' | 'linked' | 'started' = 'new';
  #generator: Generator | AsyncGenerator | null = null;
  #setters: readonly Setter[] = [];
  #getters: readonly (() => unknown)[] = [];
  /** By the index of the getter. */
  readonly #subscribers: Setter[][] = [];
  #namespace: Namespace | null = null;
  #pending: Promise<void> | undefined;
  #failure: { readonly error: unknown } | null = null;

  constructor(host: ModuleHost, code: CompiledModule) {
    this.#host = host;
    this.#code = code;
  }

  load(): void {
    if (this.#failure !== null) throw this.#failure.error;
    if (this.#state !== 'new') return;
    this.#state = 'loaded';

    const api = Object.assign(this.#host.importer(), {
      declare: (setters: readonly Setter[], getters: readonly (() => unknown)[]) => {
        this.#setters = setters;
        this.#getters = getters;
      },
      changed: (value: unknown, ...indexes: number[]) => {
        for (const index of indexes) this.#publish(index, this.#subscribers[index]);
        return value;
      },
    });
    this.#generator = this.#code.run(api)();
    void this.#generator.next();

    this.#guard(() => {
      for (const name of this.#code.requests) this.#dependencies.set(name, this.#host.find(name));
      for (const dependency of this.#dependencies.values()) dependency.load();
    });
  }

  /** A module that has failed fails again with the same error. */
  #guard<T>(run: () => T): T {
    try {
      return run();
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }

  link(): void {
    if (this.#state !== 'loaded') return;
    this.#state = 'linked';
    this.#guard(() => {
      for (const dependency of this.#dependencies.values()) dependency.link();
      for (const [at, wanted] of this.#code.imports.entries()) {
        if (this.#follow(wanted, this.#setters[at]!)) continue;
        throw new CompileError(
          `${this.#host.file}: The requested module '${wanted.from}' does not provide an export named '${wanted.name}'`,
        );
      }
    });
  }

  #follow({ from, name }: Import, set: Setter, seen?: Set<ModuleRecord>): boolean {
    const dependency = this.#dependencies.get(from)!;
    if (name !== '*' && name !== SOURCE) return dependency.subscribe(name, set, seen);
    set(name === '*' ? dependency.namespace : this.#host.source?.(from));
    return true;
  }

  subscribe(name: string, set: Setter, seen = new Set<ModuleRecord>()): boolean {
    const own = this.#code.exports.get(name);
    if (typeof own === 'number') {
      this.#subscribers[own] ??= [];
      this.#subscribers[own].push(set);
      // The error of a variable without a value is slow to make.
      if (this.#state === 'started' || !this.#code.lexical.has(own)) this.#publish(own, [set]);
      return true;
    }
    if (own !== undefined) return this.#follow(own, set);
    if (name === 'default' || seen.has(this)) return false;

    seen.add(this);
    // Each is asked, since a CommonJS module cannot tell yet whether it has the name.
    const found = this.#code.stars.filter((from) => this.#follow({ from, name }, set, seen));
    return found.length > 0;
  }

  #publish(index: number, subscribers: readonly Setter[] | undefined): void {
    if (subscribers === undefined) return;
    let value: unknown;
    try {
      value = this.#getters[index]!();
    } catch {
      // The variable is not initialised yet.
      return;
    }
    for (const set of subscribers) set(value);
  }

  names(seen: Set<ModuleRecord>): string[] {
    if (seen.has(this)) return [];
    seen.add(this);
    const starred = this.#code.stars.flatMap((from) => this.#dependencies.get(from)!.names(seen));
    return [...this.#code.exports.keys(), ...starred.filter((name) => name !== 'default')];
  }

  get namespace(): Namespace {
    if (this.#namespace === null) {
      this.#namespace = newNamespace();
      this.#fillNamespace(this.#namespace);
    }
    return this.#namespace;
  }

  #fillNamespace(namespace: Namespace): void {
    for (const name of this.names(new Set()).sort()) {
      if (name in namespace) continue;
      namespace[name] = undefined;
      this.subscribe(name, (value) => {
        namespace[name] = value;
      });
    }
  }

  awaits(seen: Set<ModuleRecord>): boolean {
    if (seen.has(this)) return false;
    seen.add(this);
    return this.#code.isAsync || this.#dependencies.values().some((one) => one.awaits(seen));
  }

  evaluate(): Promise<void> | undefined {
    if (this.#failure !== null) throw this.#failure.error;
    if (this.#state === 'started') return this.#pending;
    this.#state = 'started';

    return this.#guard(() => {
      const waiting = [...this.#dependencies.values()].flatMap((one) => one.evaluate() ?? []);
      if (waiting.length > 0 || this.#code.isAsync) {
        this.#pending = this.#finishLater(waiting);
        return this.#pending;
      }
      this.#host.loading(() => void this.#generator!.next());
      this.#evaluated();
      return undefined;
    });
  }

  async #finishLater(waiting: readonly Promise<void>[]): Promise<void> {
    if (waiting.length > 0) await Promise.all(waiting);
    await this.#generator!.next();
    this.#evaluated();
    this.#pending = undefined;
  }

  #evaluated(): void {
    // A `var` in a block is no top-level statement, and was not reported.
    for (const [index, subscribers] of this.#subscribers.entries())
      this.#publish(index, subscribers);
    if (this.#namespace !== null && this.#code.stars.length > 0)
      this.#fillNamespace(this.#namespace);
  }
}
