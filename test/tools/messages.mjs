#!/usr/bin/env node
// Lists the prose in the product's source: each string of at least three words, with its place.
// Strings that `+` joins count as one, and `{…}` stands for a value that is inserted.
//
//   node test/tools/messages.mjs [FOLDER...]            all messages, or those of some folders
//   node test/tools/messages.mjs --draw 50 --seed 7     a sample, for a reader to explain
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import * as fc from 'fast-check';
import ts from 'typescript';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { draw: { type: 'string' }, seed: { type: 'string', default: '1' } },
});
const THREE_WORDS = /[A-Za-z]{2,}[,:;.]? (\{…\} )?[a-z]+[,:;.]? (\{…\} )?[a-z]{2,}/;

const isSum = (node) =>
  ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.PlusToken;

function textOf(node) {
  if (ts.isStringLiteralLike(node)) return node.text;
  if (isSum(node)) return textOf(node.left) + textOf(node.right);
  if (!ts.isTemplateExpression(node)) return '{…}';
  return node.head.text + node.templateSpans.map(({ literal }) => `{…}${literal.text}`).join('');
}

function messagesOf(file) {
  const source = ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest);
  const messages = [];
  const visit = (node, isPartOfSum) => {
    const text = isPartOfSum ? '' : textOf(node);
    if (THREE_WORDS.test(text)) {
      const { line } = source.getLineAndCharacterOfPosition(node.getStart(source));
      messages.push(`${file}:${line + 1}\t${text.replaceAll('\n', '\\n')}`);
    }
    ts.forEachChild(node, (child) => visit(child, isSum(node)));
  };
  visit(source, false);
  return messages;
}

const folders = positionals.length > 0 ? positionals : ['packages', 'sim'];
const messages = execFileSync('git', ['ls-files', '--', ...folders], { encoding: 'utf8' })
  .split('\n')
  .filter((file) => /\/src\/.*\.tsx?$/.test(file))
  .flatMap(messagesOf);

const length = Math.min(Number(values.draw), messages.length);
const [listed] =
  values.draw === undefined
    ? [messages]
    : await fc.sample(fc.shuffledSubarray(messages, { minLength: length, maxLength: length }), {
        numRuns: 1,
        seed: Number(values.seed),
        unbiased: true,
      });
console.log(listed.join('\n'));
