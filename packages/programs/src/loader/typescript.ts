/** The part of the API of TypeScript 5 and 6 that the loader uses. Version 7 has no such API. */

/** A node of any kind. Each kind has only some of these fields. */
export interface SyntaxNode {
  readonly kind: number;
  readonly text?: string;
  readonly name?: SyntaxNode;
  readonly propertyName?: SyntaxNode;
  readonly modifiers?: readonly SyntaxNode[];
  readonly parameters?: readonly SyntaxNode[];
  readonly type?: SyntaxNode;
  readonly typeName?: SyntaxNode;
  readonly left?: SyntaxNode;
  readonly right?: SyntaxNode;
  readonly expression?: SyntaxNode;
  readonly moduleSpecifier?: SyntaxNode;
  readonly exportClause?: SyntaxNode;
  readonly qualifier?: SyntaxNode;
  readonly argument?: { readonly literal?: SyntaxNode };
  forEachChild(visit: (child: SyntaxNode) => void): void;
}

export interface TypeScript {
  readonly SyntaxKind: Readonly<Record<string, number>>;
  readonly ScriptTarget: { readonly Latest: number };
  readonly sys: { readFile(file: string): string | undefined };
  getDefaultLibFilePath(options: object): string;
  convertCompilerOptionsFromJson(json: object, folder: string): { readonly options: object };
  createSourceFile(file: string, text: string, target: number): SyntaxNode;
  createProgram(
    roots: readonly string[],
    options: object,
    host: object,
  ): { emit(file: SyntaxNode, write: (name: string, text: string) => void): unknown };
}
