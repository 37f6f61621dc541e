/** Finds the codes that a text documents, that a source raises, and that a test asserts. */
import ts from 'typescript';

const CODE = /\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b|\b[A-Z]{4,}\b/g;
const ALERT = /^Seedraft(?!Error)[A-Z]\w+$/;
/** Functions that test for an error code or clear it, and so do not raise it. */
const READERS = /^(includes|has|get|startsWith|endsWith|indexOf|clear|delete|is[A-Z]\w*)$/;
/** The names of test helpers that assert their arguments. */
const ASSERTIONS = /^(to[A-Z]\w*|refuses|said|until\w*|expect[A-Z]\w*|assert\w*)$/;

export function documented(page: string): { codes: string[]; alerts: string[] } {
  const words = [...page.matchAll(/`(\w+)`/g)].map(([, word]) => word!);
  return {
    codes: words.filter((word) => word.match(CODE)?.[0] === word),
    alerts: words.filter((word) => ALERT.test(word)),
  };
}

const isLiteral = (node: ts.Node): boolean =>
  ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node);

/**
 * Whether the node is a property name whose value is a function, as in a table of health checks.
 */
function isKeyOfFunction(node: ts.Node): boolean {
  const { parent } = node;
  if (!ts.isIdentifier(node) || !ts.isPropertyAssignment(parent) || parent.name !== node)
    return false;
  return ts.isArrowFunction(parent.initializer) || ts.isCallExpression(parent.initializer);
}

/**
 * Returns a file's matching nodes: by default its strings, template parts and regular expressions.
 */
function literalsOf(source: string, isWanted = isLiteral): ts.LiteralLikeNode[] {
  const found: ts.LiteralLikeNode[] = [];
  const visit = (node: ts.Node): void => {
    if (isWanted(node)) found.push(node as ts.LiteralLikeNode);
    node.forEachChild(visit);
  };
  visit(ts.createSourceFile('source.ts', source, ts.ScriptTarget.Latest, true));
  return found;
}

function calleeOf(node: ts.Node): string {
  if (!ts.isCallExpression(node)) return '';
  const { expression } = node;
  return ts.isPropertyAccessExpression(expression) ? expression.name.text : expression.getText();
}

/**
 * Returns the error codes that a source raises: as a value, at the start of a message, or as the
 * key of a function. Codes in types, other keys, comparisons and lists outside loops do not count.
 */
export function raised(source: string): string[] {
  return literalsOf(source, (node) => isLiteral(node) || isKeyOfFunction(node)).flatMap(
    (literal) => {
      const { parent } = literal;
      const isInert =
        ts.isRegularExpressionLiteral(literal) ||
        ts.isLiteralTypeNode(parent) ||
        ts.isCaseClause(parent) ||
        (ts.isPropertyAssignment(parent) && parent.name === literal && isLiteral(literal)) ||
        (ts.isBinaryExpression(parent) && /^([!=]==?|in)$/.test(parent.operatorToken.getText())) ||
        (ts.isArrayLiteralExpression(parent) &&
          parent.elements.every(isCode) &&
          !isLoopedOver(parent)) ||
        READERS.test(calleeOf(parent));
      const code = /^-?([A-Z][A-Z0-9_]+)(?:$|[: ])/.exec(literal.text)?.[1];
      return isInert || code === undefined ? [] : [code];
    },
  );
}

const isCode = (node: ts.Node): boolean =>
  ts.isStringLiteral(node) && /^[A-Z0-9_]+$/.test(node.text);

const isLoopedOver = ({ parent }: ts.Node): boolean =>
  ts.isAsExpression(parent) ? isLoopedOver(parent) : ts.isForOfStatement(parent);

/** Returns the calls whose arguments contain the node, innermost first. */
function callsAround(node: ts.Node): ts.CallExpression[] {
  const { parent } = node;
  if (parent === undefined) return [];
  const isArgument = ts.isCallExpression(parent) && parent.expression !== node;
  return [...(isArgument ? [parent] : []), ...callsAround(parent)];
}

function isInTest(node: ts.Node): boolean {
  const callees = callsAround(node).map(({ expression }) => expression.getText());
  return (
    callees.some((callee) => /^(test|it)\b/.test(callee)) &&
    !callees.some((callee) => /^(test|it|describe)\.(skip|todo|fails)\b/.test(callee))
  );
}

const isAssertion = (call: ts.CallExpression): boolean =>
  ASSERTIONS.test(calleeOf(call)) && !/\.\s*not\s*\./.test(call.expression.getText());

const isAsserted = (node: ts.Node): boolean => callsAround(node).some(isAssertion);

/**
 * Returns the names of the columns, and the code that gets them, if the node is the table of
 * `for (const [a, b] of table)` or of `test.each(table)(title, (a, b) => …)`.
 */
function findTableUse({ parent }: ts.Node): { variables: string[]; body: ts.Node } | null {
  if (ts.isForOfStatement(parent)) {
    const variables = parent.initializer.getText().replace(/^const \[|\]$/g, '');
    return { variables: variables.split(/,\s*/), body: parent.statement };
  }
  if (calleeOf(parent) !== 'each' || !ts.isCallExpression(parent.parent)) return null;
  const run = parent.parent.arguments.find(ts.isArrowFunction);
  return run
    ? { variables: run.parameters.map(({ name }) => name.getText()), body: run.body }
    : null;
}

/** Whether the node is a cell of a table of cases, and the variable of its column is asserted. */
function isAssertedCell(cell: ts.Node): boolean {
  const row = cell.parent;
  if (!ts.isArrayLiteralExpression(row)) return false;
  const use = findTableUse(row.parent);
  if (use === null) return false;
  const variable = use.variables[row.elements.indexOf(cell as ts.Expression)];
  const uses = (node: ts.Node): boolean =>
    (ts.isIdentifier(node) && node.text === variable && isAsserted(node)) ||
    !!node.forEachChild(uses);
  return uses(use.body);
}

/** The codes that the body of a test expects to see. A title, an input or `.not` does not count. */
export function asserted(test: string): string[] {
  return literalsOf(test).flatMap((literal) => {
    const codes = literal.text.match(CODE) ?? [];
    const counts = codes.length > 0 && (isAsserted(literal) || isAssertedCell(literal));
    return counts && isInTest(literal) ? codes : [];
  });
}

/** Returns the alerts that a promtool test expects to fire. Only such cases list a summary text. */
export function fired(test: string): string[] {
  return literalsOf(test).flatMap((literal) => {
    const { parent, text } = literal;
    const hasSummary = ts.isArrayLiteralExpression(parent) && parent.elements.length > 2;
    const isGiven = callsAround(literal).some((call) => calleeOf(call) === 'runPromtool');
    return ALERT.test(text) && hasSummary && isGiven && isInTest(literal) ? [text] : [];
  });
}
