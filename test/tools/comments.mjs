#!/usr/bin/env node
// Lists comments that are wider than the formatter's lines; `--write` wraps them. Biome leaves
// comments alone.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import ts from 'typescript';

const WIDTH = JSON.parse(readFileSync('.biome.json', 'utf8')).formatter.lineWidth;
/** A line that is never joined to the one before it: a list item, a tag or a directive. */
const STARTS_PARAGRAPH = /^([-*] |\d+\. |@|biome-ignore|eslint-|yaml-language-server)/;
/** A line whose layout matters: indented, in columns, or a directive that must stay whole. */
const KEEPS_LAYOUT = /^(\s|\||```|biome-ignore|eslint-|yaml-language-server|$)|\S {2,}\S/;

const isWide = (line) => [...line].length > WIDTH;

/** Wraps the paragraphs that have a wide line. `lines` lack the `prefix` that each will get. */
function wrap(lines, prefix) {
  const paragraphs = [];
  for (const line of lines) {
    const open = paragraphs.at(-1);
    const text = open?.indent && line.startsWith(open.indent) ? line.trimStart() : line;
    if (open?.isProse && !KEEPS_LAYOUT.test(text) && !STARTS_PARAGRAPH.test(text)) {
      open.lines.push(line);
    } else {
      const indent = ' '.repeat(/^([-*] |\d+\. )?/.exec(line)[0].length);
      paragraphs.push({ lines: [line], indent, isProse: !KEEPS_LAYOUT.test(line) });
    }
  }

  return paragraphs.flatMap(({ lines, indent, isProse }) => {
    if (!isProse || !lines.some((line) => isWide(prefix + line))) return lines;
    const [first, ...words] = lines.join(' ').split(/\s+/);
    const filled = [first];
    for (const word of words) {
      const longer = `${filled.at(-1)} ${word}`;
      if (isWide(prefix + longer)) filled.push(indent + word);
      else filled[filled.length - 1] = longer;
    }
    return filled;
  });
}

const prefixed = (lines, prefix) => wrap(lines, prefix).map((line) => (prefix + line).trimEnd());

/** The comments of a file, each with its first and last line. Runs of line comments are one. */
function commentsOf(file, text) {
  const lines = text.split('\n');
  const found = file.endsWith('.yaml')
    ? lines.flatMap((line, at) =>
        /^\s*#/.test(line) ? [{ first: at, last: at, column: line.indexOf('#'), mark: '#' }] : [],
      )
    : scriptComments(file, text);

  const comments = [];
  for (const comment of found) {
    const { first, column, mark } = comment;
    const before = comments.at(-1);
    const isAlone = lines[first].slice(0, column).trim() === '';
    const continues = before?.isAlone && before.mark === mark && before.last === first - 1;
    if (isAlone && continues && mark !== '/*') before.last = first;
    else comments.push({ ...comment, isAlone });
  }
  return comments;
}

function scriptComments(file, text) {
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true);
  const ranges = new Map();
  const visit = (node) => {
    if (ts.isJSDoc(node) || ts.isJsxText(node)) return;
    for (const find of [ts.getLeadingCommentRanges, ts.getTrailingCommentRanges]) {
      for (const range of find(text, node.pos) ?? []) ranges.set(range.pos, range);
    }
    node.getChildren().forEach(visit);
  };
  visit(source);

  return [...ranges.values()]
    .sort((one, other) => one.pos - other.pos)
    .map(({ pos, end }) => {
      const { line: first, character: column } = source.getLineAndCharacterOfPosition(pos);
      const last = source.getLineAndCharacterOfPosition(end).line;
      return { first, last, column, mark: text.slice(pos, pos + 2) };
    });
}

/** New lines for those of a comment. One that follows code moves above it. */
function rewrite(lines, { column, mark, isAlone }) {
  const [indent] = /^\s*/.exec(lines[0]);
  if (mark !== '/*') {
    const texts = lines.map((line) => line.slice(column + mark.length).replace(/^ /, ''));
    const code = isAlone ? [] : [lines[0].slice(0, column).trimEnd()];
    return [...prefixed(texts, `${indent}${mark} `), ...code];
  }

  const [, opening, body] = /^\s*(\/\*\*?)\s*([\s\S]*?)\s*\*\/$/.exec(lines.join('\n')) ?? [];
  if (body === undefined) return lines;
  const texts = body.split('\n').map((line) => line.replace(/^\s*\* ?/, ''));
  return [indent + opening, ...prefixed(texts, `${indent} * `), `${indent} */`];
}

const patterns = ['*.ts', '*.tsx', '*.js', '*.mjs', 'scenarios/*.yaml', ':!test/released/*/*'];
const listed = execFileSync('git', ['ls-files', '-co', '--exclude-standard', '--', ...patterns]);
const isWriting = process.argv.includes('--write');

for (const file of `${listed}`.split('\n').filter((one) => existsSync(one))) {
  const text = readFileSync(file, 'utf8');
  const lines = text.split('\n');
  if (!lines.some((line) => isWide(line) && /\/[/*]|^\s*[*#]/.test(line))) continue;

  for (const comment of commentsOf(file, text).reverse()) {
    const old = lines.slice(comment.first, comment.last + 1);
    if (!old.some(isWide)) continue;
    const now = isWriting ? rewrite(old, comment) : old;
    lines.splice(comment.first, old.length, ...now);
    if (!now.some(isWide)) continue;
    const remedy = isWriting ? 'shorten it by hand' : 'run `npm run fix`';
    console.error(`${file}:${comment.first + 1}: comment wider than ${WIDTH} columns; ${remedy}`);
    process.exitCode = 1;
  }
  if (lines.join('\n') !== text) writeFileSync(file, lines.join('\n'));
}
