/** Teaches acorn `import source x from` and `import.source()`. */
import { type ImportDeclaration, type Node, Parser } from 'acorn';

/** The part of acorn's interface for plugins that this uses. */
declare class Extensible {
  readonly input: string;
  /** Of the current token. */
  readonly start: number;
  next(): void;
  parseIdent(allowsKeywords: boolean): Node;
  finishNode(node: Node, type: string): Node;
  parseImportSpecifiers(): Node[];
  parseImportMeta(node: Node): Node;
}

/** In `import source from 'x'`, the word is only the name of the default export. */
const DECLARATION = /source\s+(?!from\s*['"])[\p{ID_Start}$_]/uy;
const CALL = /\.source\s*\(/y;

const marked = new WeakSet<Node>();

export const isSourcePhase = ({ specifiers }: ImportDeclaration): boolean =>
  specifiers.some((one) => marked.has(one));

function isAt({ input, start }: Extensible, pattern: RegExp): boolean {
  pattern.lastIndex = start;
  return pattern.test(input);
}

export const SourcePhaseParser = class extends (Parser as unknown as typeof Extensible) {
  override parseImportSpecifiers(): Node[] {
    if (!isAt(this, DECLARATION)) return super.parseImportSpecifiers();
    this.next();
    const specifiers = super.parseImportSpecifiers();
    marked.add(specifiers[0]!);
    return specifiers;
  }

  override parseImportMeta(node: Node): Node {
    if (!isAt(this, CALL)) return super.parseImportMeta(node);
    this.next();
    return this.finishNode(
      Object.assign(node, { property: this.parseIdent(true) }),
      'MetaProperty',
    );
  }
} as unknown as typeof Parser;
