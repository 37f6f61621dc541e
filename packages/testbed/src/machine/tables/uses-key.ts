/** Whether an effect's handler can access `key`, judging by its source. If unsure, returns true. */
import type { AnyNode } from 'acorn';
import { childrenOf, parsedFunction } from '../../function-source.ts';

export function mayUseKey(run: (...given: never[]) => unknown): boolean {
  const root = parsedFunction(run);
  if (root === null || !('params' in root) || reachesArguments(root)) return true;
  const [input, second] = root.params;
  if (second === undefined) return input?.type === 'RestElement';

  const context = second.type === 'AssignmentPattern' ? second.left : second;
  if (context.type !== 'ObjectPattern') return true;
  return context.properties.some(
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
