/**
 * Finds the imports that declare the types of a file's decorated members. Following all imports
 * would parse thousands of declaration files, and any edit would invalidate every cached file.
 */
import type { SyntaxNode, TypeScript } from './typescript.ts';

export interface TypeFiles {
  parse(file: string): SyntaxNode;
  resolve(specifier: string, importer: string): string | null;
}

/** A qualified name such as `enums.Role`, in the module `from` or else in the same file. */
interface Reference {
  readonly from?: string | undefined;
  readonly path: readonly string[];
}

type Meaning = Reference | SyntaxNode;

/** The names at the top level of a file. */
interface Names {
  readonly local: Map<string, Meaning[]>;
  readonly exported: Map<string, Meaning[]>;
  /** The specifiers of `export *`. */
  readonly stars: string[];
}

const namesByFile = new WeakMap<SyntaxNode, Names>();

export class TypeImports {
  /** The files that are needed, by importer and specifier. */
  readonly needed = new Map<string, Map<string, string>>();
  readonly #kinds: TypeScript['SyntaxKind'];
  readonly #files: TypeFiles;
  readonly #found = new Map<string, boolean>();
  /** The declarations whose references must be followed, with their files. */
  readonly #declarations = new Map<SyntaxNode, string>();
  /** A class or an interface is an object whatever it contains, but an alias may index into it. */
  #entersClasses = false;

  constructor({ SyntaxKind }: TypeScript, files: TypeFiles, root: string) {
    this.#kinds = SyntaxKind;
    this.#files = files;
    this.#visitDecorated(root, files.parse(root), false);

    this.#entersClasses = true;
    this.#found.clear();
    for (const [node, file] of this.#declarations) this.#visitReferences(file, node);
  }

  #is(node: SyntaxNode, ...kinds: readonly string[]): boolean {
    return kinds.some((kind) => this.#kinds[kind] === node.kind);
  }

  #visitDecorated(file: string, node: SyntaxNode, isParentDecorated: boolean): void {
    const parts = [node, ...(node.parameters ?? [])];
    const isDecorated =
      parts.some(({ modifiers }) => modifiers?.some((one) => this.#is(one, 'Decorator'))) ||
      (isParentDecorated && this.#is(node, 'Constructor'));
    for (const { type } of isDecorated ? parts : []) if (type) this.#visitAnnotation(file, type);
    node.forEachChild((child) => this.#visitDecorated(file, child, isDecorated));
  }

  /** Type arguments are not part of the metadata. */
  #visitAnnotation(file: string, node: SyntaxNode): void {
    if (node.typeName) this.#follow(file, { path: this.#pathOf(node.typeName) });
    else if (!this.#is(node, 'TypeLiteral', 'FunctionType'))
      node.forEachChild((child) => this.#visitAnnotation(file, child));
  }

  #visitReferences(file: string, node: SyntaxNode): void {
    if (this.#is(node, 'Decorator')) return;
    if (this.#is(node, 'ImportType'))
      this.#follow(file, {
        from: node.argument!.literal?.text,
        path: this.#pathOf(node.qualifier),
      });

    const path = this.#pathOf(node);
    if (path.length > 0) this.#follow(file, { path });
    else node.forEachChild((child) => this.#visitReferences(file, child));
  }

  /** Returns an empty list if the node is not a name. */
  #pathOf(node: SyntaxNode | undefined): string[] {
    if (node === undefined) return [];
    if (this.#is(node, 'Identifier')) return [node.text!];
    if (!this.#is(node, 'QualifiedName', 'PropertyAccessExpression')) return [];
    const start = this.#pathOf(node.left ?? node.expression);
    return start.length === 0 ? [] : [...start, (node.right ?? node.name)!.text!];
  }

  /** Returns whether the name exists. A module behind `export *` is needed only if it does. */
  #follow(file: string, { from, path }: Reference, isStar = false): boolean {
    if (from === undefined) return this.#lookUp(file, 'local', path);
    const target = this.#files.resolve(from, file);
    if (target === null) return false;
    const isFound = this.#lookUp(target, 'exported', path);
    if (isFound || !isStar)
      this.needed.set(file, (this.needed.get(file) ?? new Map<string, string>()).set(from, target));
    return isFound;
  }

  #lookUp(file: string, scope: 'local' | 'exported', path: readonly string[]): boolean {
    const key = `${file} ${scope} ${path.join('.')}`;
    const known = this.#found.get(key);
    if (known !== undefined) return known;

    const [name = '', ...rest] = path;
    const names = this.#namesIn(this.#files.parse(file));
    const meanings = names[scope].get(name) ?? [];
    this.#found.set(key, meanings.length > 0);
    for (const one of meanings) {
      if ('path' in one) this.#follow(file, { from: one.from, path: [...one.path, ...rest] });
      else if (this.#entersClasses || !this.#is(one, 'ClassDeclaration', 'InterfaceDeclaration'))
        this.#declarations.set(one, file);
    }
    for (const from of scope === 'exported' && meanings.length === 0 ? names.stars : [])
      if (this.#follow(file, { from, path }, true)) this.#found.set(key, true);
    return this.#found.get(key)!;
  }

  #namesIn(source: SyntaxNode): Names {
    const known = namesByFile.get(source);
    if (known !== undefined) return known;
    const names: Names = { local: new Map(), exported: new Map(), stars: [] };
    source.forEachChild((node) => this.#declare(names, node, node.moduleSpecifier?.text));
    namesByFile.set(source, names);
    return names;
  }

  #declare(names: Names, node: SyntaxNode, from: string | undefined): void {
    const name = node.name?.text;
    const add = (scope: 'local' | 'exported', meaning: Meaning, key = name): void => {
      if (key !== undefined) names[scope].set(key, [...(names[scope].get(key) ?? []), meaning]);
    };
    const path = [node.propertyName?.text ?? name ?? ''];

    if (this.#is(node, 'ImportSpecifier')) add('local', { from, path });
    else if (this.#is(node, 'ExportSpecifier')) add('exported', { from, path });
    else if (this.#is(node, 'NamespaceImport')) add('local', { from, path: [] });
    else if (this.#is(node, 'NamespaceExport')) add('exported', { from, path: [] });
    else if (this.#is(node, 'ImportClause')) add('local', { from, path: ['default'] });
    else if (this.#is(node, 'ExportDeclaration') && !node.exportClause) names.stars.push(from!);
    else if (this.#is(node, 'ExportAssignment')) add('exported', node, 'default');
    else {
      add('local', node);
      // A declaration file also exports what it does not mark.
      const isDefault = node.modifiers?.some((one) => this.#is(one, 'DefaultKeyword'));
      add('exported', node, isDefault ? 'default' : name);
    }

    const lists = [
      'ExportDeclaration',
      'NamedExports',
      'VariableStatement',
      'VariableDeclarationList',
    ];
    if (from !== undefined || this.#is(node, ...lists))
      node.forEachChild((child) => this.#declare(names, child, from));
  }
}
