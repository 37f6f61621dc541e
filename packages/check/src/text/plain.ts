/**
 * Texts for what plain data lacks. In EDN `:a`, `a`, `\a` and `"a"` are four values. Each reads as
 * "a" as long as a history holds only one of them; otherwise one keeps that name (among values the
 * text, among keys the keyword), and the others become their EDN spelling, such as ":a".
 */
import { canonical, ElementSet } from '../canonical.ts';
import { type Node, SyntaxFault } from './node.ts';

/** By text, the value that it stands for. */
type Owners = Map<string, string>;

type Atom = Exclude<Node, { kind: 'literal' | 'vector' | 'list' | 'set' | 'map' }>;

const TEXT = '"';

export class Spelling {
  private readonly nodes: () => Iterable<Node>;
  private owners: { readonly values: Owners; readonly keys: Owners } | null = null;

  /** `nodes` are all that may be compared with one another. */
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

/** Plain text, and EDN. */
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

/** The first of `text`, `edn`, `#edn`, `##edn` and so on that stands for nothing else. */
function claim(owners: Owners, text: string, edn: string): string {
  for (let [name, next] = [text, edn]; ; [name, next] = [next, `#${next}`]) {
    const owner = owners.get(name);
    if (owner === undefined) owners.set(name, edn);
    if (owner === undefined || owner === edn) return name;
  }
}

/**
 * The plain value of a node: keywords, symbols and characters become texts, lists arrays, keys
 * texts. Nodes that differ give values that differ, if they share a spelling. Throws a SyntaxFault
 * if a map has a key twice.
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
      const sentence = `this map has the key ${JSON.stringify(names[twice])} twice`;
      throw new SyntaxFault(sentence, node.entries[twice]![0].place);
    }
    default:
      return spelling.ofValue(node);
  }
}
