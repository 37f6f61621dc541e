/**
 * Rewrites an ES module as the body of a generator function, so that it is compiled once and
 * evaluated anew at each start. The generator declares the module's bindings, yields, and then runs
 * its code. Lines keep their numbers.
 *
 * Imports become local variables. A module reports each assignment to an exported variable, and its
 * importers then update theirs (es-modules.ts).
 */
import type {
  AnyNode,
  ExportAllDeclaration,
  ExportDefaultDeclaration,
  ExportNamedDeclaration,
  Identifier,
  ImportDeclaration,
  Literal,
  Program,
} from 'acorn';
import type { Form } from './script-cache.ts';
import { isSourcePhase, SourcePhaseParser } from './source-phase.ts';

/** Replaces the keyword in `import()` and `import.meta`. It has the same length. */
export const IMPORT = '$mport';
const DEFAULT = '$default';

/** Stands for what `import source` gives. */
export const SOURCE = '*source';

/** An export of another module. `*` stands for its namespace. */
export interface Import {
  readonly from: string;
  readonly name: string;
}

export interface ModuleSyntax {
  /** Its first line comes before that of the source. */
  readonly body: string;
  /** The specifiers of all static imports, in the order of evaluation. */
  readonly requests: readonly string[];
  /** In the order of the setters that the body passes to `declare`. */
  readonly imports: readonly Import[];
  /** Each export is the index of a getter that the body passes to `declare`, or a re-export. */
  readonly exports: ReadonlyMap<string, number | Import>;
  /** The indexes of the getters that throw until the module runs. */
  readonly lexical: ReadonlySet<number>;
  /** The specifiers of `export * from`. */
  readonly stars: readonly string[];
  /** Whether the module awaits at its top level. */
  readonly isAsync: boolean;
}

class Edits {
  readonly #source: string;
  readonly #edits: (readonly [start: number, end: number, text: string])[] = [];

  constructor(source: string) {
    this.#source = source;
    if (source.startsWith('#!')) this.replace(0, 2, '//');
  }

  insert(at: number, text: string): void {
    this.#edits.push([at, at, text]);
  }

  /** Pads the text, so that what follows keeps its position. */
  replace(start: number, end: number, text: string): void {
    const blank = this.#source.slice(start, end).replace(/[^\r\n\u2028\u2029]/g, ' ');
    this.#edits.push([start, end, text + blank.replace(new RegExp(`^ {0,${text.length}}`), '')]);
  }

  apply(): string {
    let text = '';
    let done = 0;
    for (const [start, end, inserted] of this.#edits.sort((a, b) => a[0] - b[0] || a[1] - b[1])) {
      text += this.#source.slice(done, start) + inserted;
      done = end;
    }
    return text + this.#source.slice(done);
  }
}

/** Visits children before their parent. */
function walk(
  node: AnyNode,
  visit: (node: AnyNode, isInFunction: boolean) => void,
  isInFunction = false,
): void {
  const isInside = isInFunction || node.type.includes('Function');
  for (const value of Object.values(node)) {
    if (typeof value !== 'object' || value === null) continue;
    for (const child of Array.isArray(value) ? value : [value]) {
      if (typeof child?.type === 'string') walk(child as AnyNode, visit, isInside);
    }
  }
  visit(node, isInFunction);
}

/** Lists the variables that a declaration or the target of an assignment names. */
function variablesOf(node: AnyNode | null | undefined): string[] {
  switch (node?.type) {
    case 'Identifier':
      return [node.name];
    case 'VariableDeclaration':
      return node.declarations.flatMap(({ id }) => variablesOf(id));
    case 'FunctionDeclaration':
    case 'ClassDeclaration':
      return variablesOf(node.id);
    case 'ObjectPattern':
      return node.properties.flatMap(variablesOf);
    case 'ArrayPattern':
      return node.elements.flatMap(variablesOf);
    case 'Property':
      return variablesOf(node.value);
    case 'AssignmentPattern':
    case 'AssignmentExpression':
      return variablesOf(node.left);
    case 'RestElement':
    case 'UpdateExpression':
      return variablesOf(node.argument);
    default:
      return [];
  }
}

/** Lists the variables that `let`, `const` and `class` declare at the top level. */
function lexicalNames({ body }: Program): string[] {
  return body.flatMap((statement) => {
    const node = 'declaration' in statement ? (statement.declaration as AnyNode) : statement;
    const isLexical =
      node?.type === 'ClassDeclaration' ||
      (node?.type === 'VariableDeclaration' && node.kind !== 'var');
    return isLexical ? variablesOf(node) : [];
  });
}

const nameOf = (node: Identifier | Literal): string =>
  node.type === 'Identifier' ? node.name : String(node.value);

const isImportKeyword = (node: AnyNode): boolean =>
  node.type === 'ImportExpression' || (node.type === 'MetaProperty' && node.meta.name === 'import');

class ModuleRewriter {
  readonly #edits: Edits;
  readonly #requests = new Set<string>();
  /** By local name. */
  readonly #imports = new Map<string, Import>();
  /** The local name of each export, or the re-export. */
  readonly #exports = new Map<string, string | Import>();
  readonly #stars: string[] = [];
  /** The indexes of the exported local variables. */
  readonly #locals = new Map<string, number>();
  readonly #source: string;

  constructor(source: string) {
    this.#source = source;
    this.#edits = new Edits(source);
  }

  rewrite(program: Program): ModuleSyntax {
    for (const node of program.body) {
      if (node.type === 'ImportDeclaration') this.#import(node);
      else if (node.type === 'ExportAllDeclaration') this.#exportAll(node);
      else if (node.type === 'ExportNamedDeclaration') this.#exportNamed(node);
      else if (node.type === 'ExportDefaultDeclaration') this.#exportDefault(node);
    }

    const exports = new Map<string, number | Import>();
    for (const [name, local] of this.#exports) {
      if (typeof local !== 'string') exports.set(name, local);
      else exports.set(name, this.#imports.get(local) ?? this.#indexOf(local));
    }
    const isAsync = this.#reportChanges(program);

    const names = [...this.#imports.keys()];
    const setters = names.map((name) => `($value) => { ${name} = $value; }`);
    const getters = [...this.#locals.keys()].map((name) => `() => ${name}`);
    const variables = names.length === 0 ? '' : `let ${names.join()};`;
    const head = `'use strict'; ${variables} ${IMPORT}.declare([${setters.join()}], [${getters.join()}]); yield;`;
    return {
      body: `return ${isAsync ? 'async ' : ''}function* () { ${head}\n${this.#edits.apply()}\n}`,
      requests: [...this.#requests],
      imports: [...this.#imports.values()],
      exports,
      lexical: new Set(lexicalNames(program).flatMap((name) => this.#locals.get(name) ?? [])),
      stars: this.#stars,
      isAsync,
    };
  }

  #indexOf(local: string): number {
    if (!this.#locals.has(local)) this.#locals.set(local, this.#locals.size);
    return this.#locals.get(local)!;
  }

  /** Removes a statement that names another module, and returns its specifier. */
  #request(node: AnyNode, source: Literal): string {
    this.#edits.replace(node.start, node.end, ';');
    this.#requests.add(nameOf(source));
    return nameOf(source);
  }

  #import(node: ImportDeclaration): void {
    if (isSourcePhase(node)) {
      // It is no request, since the module does not run.
      this.#edits.replace(node.start, node.end, ';');
      this.#imports.set(node.specifiers[0]!.local.name, {
        from: nameOf(node.source),
        name: SOURCE,
      });
      return;
    }
    const from = this.#request(node, node.source);
    for (const one of node.specifiers) {
      const whole = one.type === 'ImportDefaultSpecifier' ? 'default' : '*';
      const name = one.type === 'ImportSpecifier' ? nameOf(one.imported) : whole;
      this.#imports.set(one.local.name, { from, name });
    }
  }

  #exportAll(node: ExportAllDeclaration): void {
    const from = this.#request(node, node.source);
    if (node.exported) this.#exports.set(nameOf(node.exported), { from, name: '*' });
    else this.#stars.push(from);
  }

  #exportNamed(node: ExportNamedDeclaration): void {
    const { declaration, source, specifiers } = node;
    const from = source ? this.#request(node, source) : null;
    if (from === null) this.#edits.replace(node.start, declaration?.start ?? node.end, ';');
    for (const name of variablesOf(declaration)) this.#exports.set(name, name);
    for (const { local, exported } of specifiers) {
      const name = nameOf(local);
      this.#exports.set(nameOf(exported), from === null ? name : { from, name });
    }
  }

  #exportDefault({ start, end, declaration }: ExportDefaultDeclaration): void {
    const edits = this.#edits;
    const [own] = declaration.type.endsWith('Declaration')
      ? variablesOf(declaration as AnyNode)
      : [];
    this.#exports.set('default', own ?? DEFAULT);
    // The declaration's position omits parentheses around it.
    const keywords = /^export(?:\s|\/\*[\s\S]*?\*\/|\/\/.*)*default/.exec(
      this.#source.slice(start, end),
    )!;

    if (own !== undefined || declaration.type === 'FunctionDeclaration') {
      edits.replace(start, declaration.start, ';');
      if (own === undefined)
        edits.insert(this.#source.indexOf('(', declaration.start), ` ${DEFAULT}`);
      return;
    }
    // As a property, an anonymous function or class gets the name `default`.
    edits.replace(start, start + keywords[0].length, `;const ${DEFAULT}={default:`);
    this.#closers.push([this.#source[end - 1] === ';' ? end - 1 : end, '}.default;']);
  }

  /** Inserted after the changes inside the default export, which may end at the same position. */
  readonly #closers: (readonly [at: number, text: string])[] = [];

  /**
   * Reports assignments to exported variables. One to an inner variable of the same name is
   * reported too, which does no harm. Returns whether the module awaits at its top level.
   */
  #reportChanges(program: Program): boolean {
    const edits = this.#edits;
    const indexesOf = (names: readonly string[]): string =>
      names.flatMap((name) => this.#locals.get(name) ?? []).join();

    let isAsync = false;
    walk(program, (node, isInFunction) => {
      if (isImportKeyword(node)) edits.replace(node.start, node.start + IMPORT.length, IMPORT);
      const isAwait =
        node.type === 'AwaitExpression' ||
        (node.type === 'ForOfStatement' && node.await) ||
        (node.type === 'VariableDeclaration' && node.kind === 'await using');
      isAsync ||= isAwait && !isInFunction;

      if (node.type !== 'AssignmentExpression' && node.type !== 'UpdateExpression') return;
      const indexes = indexesOf(variablesOf(node));
      if (indexes === '') return;
      edits.insert(node.start, ` ${IMPORT}.changed(`);
      edits.insert(node.end, `, ${indexes})`);
    });
    for (const [at, text] of this.#closers) edits.insert(at, text);

    for (const node of program.body) {
      const declaration = 'declaration' in node ? (node.declaration as AnyNode) : node;
      const isValue = node.type === 'ExportDefaultDeclaration' && this.#closers.length > 0;
      if (!isValue && !/^(Variable|Class)Declaration$/.test(declaration?.type)) continue;
      const indexes = indexesOf(isValue ? [DEFAULT] : variablesOf(declaration));
      if (indexes !== '') edits.insert(node.end, `;${IMPORT}.changed(0, ${indexes});`);
    }
    return isAsync;
  }
}

/** Rewrites imports and exports. An invalid module throws a SyntaxError with `loc`. */
function rewriteModule(source: string): ModuleSyntax {
  const program = SourcePhaseParser.parse(source, { ecmaVersion: 'latest', sourceType: 'module' });
  return new ModuleRewriter(source).rewrite(program);
}

/** Matches `import(` unless its line is a comment, as with types in JSDoc. */
const DYNAMIC_IMPORT =
  /^(?![ \t]*(?:\*|\/\/|\/\*\*[^\n]*\*\/[ \t]*$))[^\n]*?\bimport(?:\.source)?\s*\(/m;

/** False if `rewriteScript`, which is slow, would change nothing. */
const mayImport = (source: string): boolean =>
  source.includes('import') && DYNAMIC_IMPORT.test(source);

/** Rewrites `import()` in a script. V8 reports syntax errors later. */
export function rewriteScript(source: string): string {
  if (!mayImport(source)) return source;
  const edits = new Edits(source);
  try {
    const program = SourcePhaseParser.parse(source, {
      ecmaVersion: 'latest',
      allowReturnOutsideFunction: true,
      allowAwaitOutsideFunction: true,
    });
    walk(program, (node) => {
      if (isImportKeyword(node)) edits.replace(node.start, node.start + IMPORT.length, IMPORT);
    });
  } catch {
    return source;
  }
  return edits.apply();
}

export const MODULE_FORM: Form<ModuleSyntax> = {
  parameters: [IMPORT],
  addedLines: 1,
  rewrite: rewriteModule,
};

export const SCRIPT_FORM: Form<{ readonly body: string }> = {
  parameters: ['exports', 'require', 'module', '__filename', '__dirname', IMPORT],
  addedLines: 0,
  rewrite: (source) => ({ body: rewriteScript(source).replace(/^#!/, '//') }),
};
