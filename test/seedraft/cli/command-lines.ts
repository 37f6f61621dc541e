/** Finds the command lines in the source of a test, without running it. */
import { createRequire } from 'node:module';

// An import would first scan the whole compiler for the names of its exports.
const ts = createRequire(import.meta.url)('typescript');

const EXPECTATION = /\.(to[A-Z]\w*|string[A-Z]\w*)$/;
const DECLARATION = /^(test|describe)\b/;

/**
 * Returns the words of each string, list and call that has a flag. Variables of the file are
 * replaced by their values. A call also counts with the name of its function as the first word, as
 * in `fuzz('--seeds', '1')`.
 */
export function commandLinesIn(source) {
  if (!/['` ]--[a-z]/.test(source)) return [];
  const lines = [];
  const variables = new Map();

  const words = (node) => {
    if (ts.isStringLiteralLike(node)) return [node.text];
    if (ts.isIdentifier(node)) return variables.get(node.text) ?? [];
    if (ts.isSpreadElement(node) || ts.isAsExpression(node)) return words(node.expression);
    if (ts.isArrayLiteralExpression(node)) return node.elements.flatMap(words);
    if (!ts.isTemplateExpression(node)) return [];
    const spans = node.templateSpans.flatMap(({ expression, literal }) => [
      ...words(expression),
      literal.text,
    ]);
    return [node.head.text, ...spans];
  };
  // A string with several words is a whole line, and what follows it is something else.
  const add = (nodes, ...before) => {
    const all = nodes.flatMap(words);
    if (!all[0]?.includes(' ')) lines.push([...before, ...all].join(' '));
  };

  const visit = (node) => {
    if (ts.isCallExpression(node)) {
      const callee = node.expression.getText();
      if (EXPECTATION.test(callee)) return visit(node.expression);
      if (DECLARATION.test(callee) && node.arguments.length > 1)
        return [node.expression, ...node.arguments.slice(1)].forEach(visit);
      add(node.arguments);
      if (ts.isIdentifier(node.expression)) add(node.arguments, callee);
    } else if (ts.isArrayLiteralExpression(node)) {
      if (!node.elements.some(ts.isArrayLiteralExpression)) add(node.elements);
    } else if (ts.isVariableDeclaration(node) && node.initializer) {
      variables.set(node.name.getText(), words(node.initializer));
    } else if (ts.isStringLiteralLike(node) || ts.isTemplateExpression(node)) {
      lines.push(words(node).join(' '));
    }
    ts.forEachChild(node, visit);
  };
  visit(ts.createSourceFile('test.ts', source, ts.ScriptTarget.Latest, true));
  return lines
    .map((line) => line.trim().replaceAll(/\s+/g, ' '))
    .filter((line) => line.includes(' -'));
}
