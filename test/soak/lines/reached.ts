/** From V8's reports to the lines and functions of the sources that were reached. */
import { readdirSync, readFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { compiledTokens, PACKAGES, type Token } from './tokens.ts';

/** The positions that ran, as `LINE:COLUMN`, by file (such as `kv/src/machine.ts`). */
export type Reached = Map<string, Set<string>>;

export interface FileCoverage {
  /** Lines on which a statement begins. */
  readonly lines: number;
  readonly missedLines: readonly number[];
  /** As `NAME:LINE`. Those within a missed function are left out. */
  readonly missedFunctions: readonly string[];
  readonly calledFunctions: number;
}

const PLACE = new RegExp(`(?:^|/)((?:${PACKAGES.join('|')})/src/.+\\.ts):(\\d+:\\d+)$`);
const COMPILED = new RegExp(`^file:.*/packages/(${PACKAGES.join('|')})/dist/.+\\.js$`);

/** Caches each file's tokens by URL, since every thread loads the same files. */
const TOKENS = new Map<string, readonly Token[]>();

const read = (file: string): string => readFileSync(file, 'utf8');

/** Reads the reports in `folder`, the NODE_V8_COVERAGE directory, which has one per thread. */
export function reachedIn(folder: string): Reached {
  const reached: Reached = new Map();
  for (const name of readdirSync(folder)) {
    const [, pid, thread] = /^coverage-(\d+)-\d+-(\d+)\.json$/.exec(name) ?? [];
    if (pid === undefined) continue;
    const scripts: Profiler.ScriptCoverage[] = JSON.parse(read(path.join(folder, name))).result;
    for (const { url, functions } of scripts) {
      const tokens = tokensAt(url, path.join(folder, `tokens-${pid}-${thread}`));
      if (tokens.length > 0) noteRun(reached, tokens, functions);
    }
  }
  return reached;
}

function tokensAt(url: string, ofThread: string): readonly Token[] {
  const [, number] = /^program:(\d+)$/.exec(url) ?? [];
  if (number !== undefined) return JSON.parse(read(`${ofThread}-${number}.json`));

  if (!COMPILED.test(url)) return [];
  if (!TOKENS.has(url)) TOKENS.set(url, compiledTokens(fileURLToPath(url)));
  return TOKENS.get(url)!;
}

/** Ranges are nested, and the innermost one counts. */
function noteRun(
  reached: Reached,
  tokens: readonly Token[],
  functions: readonly Profiler.FunctionCoverage[],
): void {
  const ranges = functions.flatMap((one) => one.ranges);
  ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
  const hasRun = new Uint8Array(tokens.at(-1)![0] + 1);
  for (const { startOffset, endOffset, count } of ranges) {
    hasRun.fill(Math.sign(count), startOffset, endOffset);
  }

  for (const [offset, place] of tokens) {
    const [, file, position] = (hasRun[offset] === 1 && PLACE.exec(place)) || [];
    if (file !== undefined) reached.set(file, (reached.get(file) ?? new Set()).add(position!));
  }
}

export function coverageOf(text: string, places: Iterable<string>): FileCoverage {
  const source = ts.createSourceFile('source.ts', text, ts.ScriptTarget.Latest, true);
  const starts = source.getLineStarts();
  const hasRun = new Uint8Array(text.length);
  for (const place of places) {
    const [line, column] = place.split(':').map(Number);
    hasRun[starts[line! - 1]! + column! - 1] = 1;
  }
  const lineOf = (node: ts.Node): number =>
    source.getLineAndCharacterOfPosition(node.getStart()).line + 1;
  // What a bundler puts after a function is mapped to its closing brace.
  const isReached = (node: ts.Node): boolean =>
    hasRun.subarray(node.getStart(), node.end - (ts.isBlock(node) ? 1 : 0)).includes(1);

  const lines = new Map<number, boolean>();
  const missedFunctions: string[] = [];
  let calledFunctions = 0;
  const visit = (node: ts.Node, isInMissed: boolean): void => {
    if (isCounted(node)) {
      lines.set(lineOf(node), lines.get(lineOf(node)) || (!isInMissed && isReached(node)));
    }
    const body = ts.isFunctionLike(node) && 'body' in node ? node.body : undefined;
    const isJudged = body !== undefined && !isInMissed && /\w/.test(body.getText());
    const isMissed = isJudged && !isReached(body);
    if (isMissed) missedFunctions.push(`${nameOf(node)}:${lineOf(node)}`);
    else if (isJudged) calledFunctions += 1;
    ts.forEachChild(node, (child) => visit(child, isInMissed || isMissed));
  };
  visit(source, false);

  const missedLines = [...lines].filter(([, isRun]) => !isRun).map(([line]) => line);
  return { lines: lines.size, missedLines, missedFunctions, calledFunctions };
}

/** Statements within functions. Those of a module run when it is loaded, and bundlers drop some. */
function isCounted(node: ts.Node): boolean {
  if (!ts.isStatement(node) || ts.isBlock(node) || ts.isSourceFile(node.parent)) return false;
  const isDeclaration = ts.isFunctionDeclaration(node) || ts.isTypeAliasDeclaration(node);
  return !isDeclaration && !ts.isInterfaceDeclaration(node);
}

function nameOf(node: ts.Node): string {
  if (ts.isConstructorDeclaration(node)) return 'constructor';
  return ts.getNameOfDeclaration(node as ts.Declaration)?.getText() ?? '(anonymous)';
}
