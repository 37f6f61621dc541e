/**
 * An immutable sparse array of up to 2^15 items, as a tree of three levels. Versions share all nodes
 * that a change does not pass, and a range without items has no node.
 */

const BITS = 5;
const FANOUT = 1 << BITS;
const MASK = FANOUT - 1;
/** The heap bytes of an array besides its slots, and of one slot. */
const NODE_BYTES = 48;
const SLOT_BYTES = 8;

type Node<Child> = (Child | undefined)[];
export type PageTree<Item> = Readonly<Node<Node<Node<Item>>>>;

export const EMPTY_TREE: PageTree<never> = [];

export function itemAt<Item>(tree: PageTree<Item>, index: number): Item | undefined {
  return tree[index >> (2 * BITS)]?.[(index >> BITS) & MASK]?.[index & MASK];
}

/** Returns a version with these items. All indexes are below `count`. */
export function withItems<Item>(
  tree: PageTree<Item>,
  items: Iterable<readonly [index: number, item: Item]>,
  count: number,
): PageTree<Item> {
  const copies = new Set<unknown>();
  const writable = <Child>(node: Readonly<Node<Child>> | undefined, level: number): Node<Child> => {
    if (copies.has(node)) return node as Node<Child>;
    const copy = Array.from({ length: slotsAt(level, count) }, (_, at) => node?.[at]);
    copies.add(copy);
    return copy;
  };

  let root = tree;
  for (const [index, item] of items) {
    const [high, middle] = [index >> (2 * BITS), (index >> BITS) & MASK];
    const top = writable(root, 2);
    const branch = writable(top[high], 1);
    const leaf = writable(branch[middle], 0);
    leaf[index & MASK] = item;
    branch[middle] = leaf;
    top[high] = branch;
    root = top;
  }
  return root;
}

/** The most heap that the nodes take, if `filled` of `count` places have an item. */
export function heapBytesOfTree(filled: number, count: number): number {
  let bytes = 0;
  for (let level = 0; level < 3; level += 1) {
    const nodes = Math.min(filled, Math.ceil(count / (FANOUT << (BITS * level))));
    bytes += nodes * (NODE_BYTES + SLOT_BYTES * slotsAt(level, count));
  }
  return bytes;
}

/** The length of a node. Leaves are on level 0. */
const slotsAt = (level: number, count: number): number =>
  Math.min(FANOUT, Math.ceil(count / (1 << (BITS * level))));
