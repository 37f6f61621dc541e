/**
 * Finds rules that cannot fail: a rule that returns nothing holds, so one without `return` must
 * throw.
 */
import type { AnyNode } from 'acorn';
import { childrenOf, parsedFunction } from '../function-source.ts';
import type { Config } from './define.ts';

export function ruleWarnings(config: Config): string[] {
  const warnings: string[] = [];
  if ('protocol' in config) {
    for (const { name, watch, builtIn } of config.protocol.rules ?? []) {
      if (builtIn || mayFail(watch, false)) continue;
      warnings.push(
        `the rule "${name}" never throws, and so cannot fail. Write: throw violation(name, message)`,
      );
    }
  } else if ('programs' in config) {
    const { always = {}, eventually = {}, sometimes = {} } = config;
    for (const [name, rule] of [always, eventually, sometimes].flatMap((all) =>
      Object.entries(all),
    )) {
      if (mayFail(rule, true)) continue;
      warnings.push(
        `the rule "${name}" neither returns nor throws anything, and so always holds. Add a return statement`,
      );
    }
  }
  return warnings;
}

/**
 * Functions and methods with these names report no broken rule. `violation` only makes an error.
 */
const HARMLESS = new Set([
  ...[Array, Object, String, Number, Map, Set]
    .flatMap((type) => [type, type.prototype])
    .concat(Math, JSON)
    .flatMap((one) => Object.getOwnPropertyNames(one))
    // node:assert has one too.
    .filter((name) => name !== 'match'),
  'String',
  'Number',
  'Boolean',
  'BigInt',
  'structuredClone',
  'log',
  'violation',
]);

/** True also if the source cannot be read. */
function mayFail(rule: (...given: never[]) => unknown, failsByReturn: boolean): boolean {
  const root = parsedFunction(rule);
  if (root === null) return true;
  if (failsByReturn && root.type === 'ArrowFunctionExpression' && root.expression) return true;

  const visit = (node: AnyNode, isInner: boolean): boolean => {
    if (node.type === 'ThrowStatement') return true;
    if (node.type === 'ReturnStatement' && failsByReturn && !isInner && node.argument) return true;
    // A protocol's rule may return its violation or its message.
    if (!failsByReturn && node.type === 'ReturnStatement' && isComplaint(node.argument))
      return true;
    if (!failsByReturn && node.type === 'ArrowFunctionExpression' && isComplaint(node.body))
      return true;
    if (node.type === 'Identifier' && /assert|expect$/i.test(node.name)) return true;
    if (node.type === 'NewExpression' && !/^(Map|Set|Array|Error)$/.test(nameOf(node.callee)))
      return true;
    if (node.type === 'CallExpression' && !HARMLESS.has(nameOf(node.callee))) return true;
    // A protocol's rule may name its functions instead of writing them out.
    if (
      node.type === 'Property' &&
      /^(check|end)$/.test(nameOf(node.key)) &&
      !node.value.type.includes('Function')
    )
      return true;
    const isBelowInner = isInner || (node !== root && node.type.includes('Function'));
    return childrenOf(node).some((child) => visit(child, isBelowInner));
  };
  return visit(root, false) || (!failsByReturn && !/\b(check|end)\b/.test(String(rule)));
}

function isComplaint(node: AnyNode | null | undefined): boolean {
  if (node?.type === 'ConditionalExpression' || node?.type === 'LogicalExpression')
    return childrenOf(node).some(isComplaint);
  if (node?.type === 'CallExpression') return nameOf(node.callee) === 'violation';
  return (
    node?.type === 'TemplateLiteral' || (node?.type === 'Literal' && typeof node.value === 'string')
  );
}

function nameOf(node: AnyNode): string {
  if (node.type === 'MemberExpression') return node.computed ? '' : nameOf(node.property);
  return node.type === 'Identifier' ? node.name : '';
}
