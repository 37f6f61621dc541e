/**
 * Converts nodes to plain data, and names the EDN values that plain data lacks. In EDN `:a`, `a`,
 * `\a` and `"a"` are four values. Each reads as "a" if a history holds only one of them. Otherwise
 * one keeps that name (the string among values, the keyword among keys), and the others get their
 * EDN spelling, such as ":a".
 */
import { canonical, ElementSet } from '../canonical.ts';
import { type Node, ParseError } from './node.ts';

/** Maps each text to the EDN value that it represents. */
type Owners = Map<string, string>;

type Atom = Exclude<Node, { kind: 'literal' | 'vector' | 'list' | 'set' | 'map' }>;

const TEXT = '"';

export class Spelling {
  private readonly nodes: () => Iterable<Node>;
  private owners: { readonly values: Owners; readonly keys: Owners } | null = null;

  /** `nodes` yields all nodes that may be compared with one another. */
  constructor(nodes: () => Iterable<Node>) {
    this.nodes = nodes;
  }

  ofValue(atom: Atom): string {
    return claim(this.all().values, ...spelled(atom));
  }

  ofKey(key: Node): string {
    const { keys } = this.all();
    if (key.kind === 'literal' && typeof key.value === 'string') {
      return keys.size === 0 ? key.value : claim(keys, key.value, `"${key.value}"`);
    }
    const isAtom = 'name' in key || 'text' in key;
    if (isAtom) return claim(keys, ...spelled(key));
    const text = canonical(plain(key, this));
    return claim(keys, text, text);
  }

  private all() {
    if (this.owners === null) {
      this.owners = { values: new Map(), keys: new Map() };
      for (const node of this.nodes()) this.collect(node, this.owners);
    }
    return this.owners;
  }

  private collect(node: Node, owners: NonNullable<Spelling['owners']>): void {
    if (node.kind === 'literal') {
      if (typeof node.value === 'string') owners.values.set(node.value, TEXT);
    } else if (node.kind === 'map') {
      for (const [key, member] of node.entries) {
        if (key.kind === 'keyword') owners.keys.set(key.name, `:${key.name}`);
        this.collect(member, owners);
      }
    } else if ('items' in node) {
      for (const item of node.items) this.collect(item, owners);
    }
  }
}

/** An atom's plain text and its EDN spelling. */
function spelled(atom: Atom): [text: string, edn: string] {
  switch (atom.kind) {
    case 'keyword':
      return [atom.name, `:${atom.name}`];
    case 'symbol':
      return [atom.name, `'${atom.name}`];
    case 'character':
      return [atom.text, `\\${atom.text}`];
    case 'tagged':
      return [atom.text, `#${atom.tag} ${JSON.stringify(atom.text)}`];
    case 'number':
      return [atom.text, atom.text];
  }
}

/** Claims the first of `text`, `edn`, `#edn`, `##edn` and so on that no other value has. */
function claim(owners: Owners, text: string, edn: string): string {
  for (let [name, next] = [text, edn]; ; [name, next] = [next, `#${next}`]) {
    const owner = owners.get(name);
    if (owner === undefined) owners.set(name, edn);
    if (owner === undefined || owner === edn) return name;
  }
}

/**
 * The plain value of a node. Keywords, symbols, characters and keys become strings, and lists
 * become arrays. Different nodes give different values if they share a Spelling. Throws a
 * ParseError if a map has a duplicate key.
 */
export function plain(node: Node, spelling: Spelling = new Spelling(() => [node])): unknown {
  switch (node.kind) {
    case 'literal':
      return node.value;
    case 'vector':
    case 'list':
      return node.items.map((item) => plain(item, spelling));
    case 'set':
      return ElementSet.from(node.items, (item) => plain(item, spelling));
    case 'map': {
      const members = node.entries.map(
        ([key, member]) => [spelling.ofKey(key), plain(member, spelling)] as const,
      );
      const value = Object.fromEntries(members);
      if (Object.keys(value).length === members.length) return value;
      const names = members.map(([name]) => name);
      const twice = names.findIndex((name, at) => names.indexOf(name) < at);
      const message = `this map has the key ${JSON.stringify(names[twice])} twice`;
      throw new ParseError(message, node.entries[twice]![0].place);
    }
    default:
      return spelling.ofValue(node);
  }
}
