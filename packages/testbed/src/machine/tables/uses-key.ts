/** Whether an effect's handler can access `key`, judging by its source. If unsure, returns true. */
import type { AnyNode } from 'acorn';
import { childrenOf, parsedFunction } from '../../function-source.ts';

export function mayUseKey(run: (...given: never[]) => unknown): boolean {
  const root = parsedFunction(run);
  if (root === null || !('params' in root) || reachesArguments(root)) return true;
  const [input, second] = root.params;
  if (second === undefined) return input?.type === 'RestElement';

  const context = second.type === 'AssignmentPattern' ? second.left : second;
  if (context.type !== 'Identifier') return mayTakeKey(context);
  return childrenOf(root).some((child) => child !== second && mayReachKey(child, context.name));
}

/** Whether the code reads `key` of the variable `context`, or passes that variable on. */
function mayReachKey(node: AnyNode, context: string): boolean {
  const isContext = (one?: AnyNode | null): boolean =>
    one?.type === 'Identifier' && one.name === context;
  if (node.type === 'MemberExpression' && !node.computed) {
    if (!isContext(node.object)) return mayReachKey(node.object, context);
    return node.property.type === 'Identifier' && node.property.name === 'key';
  }
  if (node.type === 'Property' && !node.computed) return mayReachKey(node.value, context);
  if (node.type === 'VariableDeclarator' && isContext(node.init)) return mayTakeKey(node.id);
  return isContext(node) || childrenOf(node).some((child) => mayReachKey(child, context));
}

/** Whether a pattern to which the context is assigned may receive its `key`. */
function mayTakeKey(pattern: AnyNode): boolean {
  if (pattern.type !== 'ObjectPattern') return true;
  return pattern.properties.some(
    (one) =>
      one.type === 'RestElement' ||
      one.computed ||
      one.key.type !== 'Identifier' ||
      one.key.name === 'key',
  );
}

function reachesArguments(node: AnyNode): boolean {
  if (node.type === 'Identifier') return node.name === 'arguments' || node.name === 'eval';
  return childrenOf(node).some(reachesArguments);
}
