/**
 * Instruments a compiled module for coverage: inserts a probe, which records that it was reached,
 * into each function and before each statement inside one.
 */
import { createHash } from 'node:crypto';
import { type AnyNode, type Function as FunctionNode, type Node, parse } from 'acorn';
import { fullAncestor } from 'acorn-walk';
import MagicString from 'magic-string';
import { probeOf, RECORDER } from './recorder.ts';

export interface Probe {
  /** The key stays the same as long as the text of the innermost function around the probe does. */
  readonly key: number;
  /** The function's name, or undefined if the probe is of a statement. */
  readonly name?: string;
  readonly node: Node;
}

const isFunction = (node: AnyNode): node is AnyNode & FunctionNode => /Function/.test(node.type);

/** Whether a statement can be put before the node. A label must stay next to its loop. */
function isStatement(node: AnyNode, parent: AnyNode): boolean {
  if (parent.type === 'LabeledStatement') return false;
  if (node.type === 'VariableDeclaration') return !parent.type.startsWith('For');
  return /(?<!Block|Empty)Statement$/.test(node.type);
}

function functionName(node: FunctionNode, parent: AnyNode, code: string): string {
  const name = node.id ?? ('key' in parent && parent.key);
  const named = name || (parent.type === 'VariableDeclarator' && parent.id);
  return named ? code.slice(named.start, named.end) : '(anonymous)';
}

/**
 * The probes are numbered from `first`. The code keeps its lines, and with them its stack traces.
 */
export function instrument(
  file: string,
  code: string,
  first: number,
): { readonly code: string; readonly probes: readonly Probe[] } {
  const probes: Probe[] = [];
  const counts = new Map<string, number>();
  const call = (node: Node, owner: Node, name?: string): string => {
    const text = code.slice(owner.start, owner.end);
    counts.set(text, (counts.get(text) ?? 0) + 1);
    const hash = createHash('sha1')
      .update(`${file} ${counts.get(text)} ${text}`)
      .digest();
    const number = first + probes.length;
    probes.push({ key: hash.readUIntBE(0, 6), node, ...(name !== undefined && { name }) });
    return probeOf(number);
  };

  // The walk visits inner nodes first, so each wrapper goes around the earlier ones.
  const edited = new MagicString(code);
  const wrap = ({ start, end }: Node, before: string, after: string): void =>
    void edited.prependRight(start, before).appendLeft(end, after);

  const program = parse(code, { ecmaVersion: 'latest', sourceType: 'module', locations: true });
  fullAncestor(program, (node, _, ancestors) => {
    const [parent, owner] = [ancestors.at(-2)!, ancestors.findLast(isFunction)];
    if (owner === undefined) return;
    if (node === owner) {
      const probe = call(node, node, functionName(owner, parent, code));
      if (owner.expression) wrap(owner.body, `(${probe},`, ')');
      else edited.appendLeft(owner.body.start + 1, `${probe};`);
    } else if (isStatement(node, parent)) {
      const probe = call(node, owner);
      if (/Block|SwitchCase/.test(parent.type)) wrap(node, `${probe};`, '');
      else wrap(node, `{${probe};`, '}');
    }
  });
  return { code: probes.length === 0 ? code : RECORDER + edited.toString(), probes };
}
