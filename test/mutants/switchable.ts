/**
 * Plants many bugs in one build, each behind a switch (mutant schemata). A function with a bug
 * begins with a patched copy of its body, which runs while `globalThis.plantedBug` is the bug's id.
 * One build and one warm process then serve all bugs. A patch must lie inside a function.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import ts from 'typescript';
import { applyMutant, type Planted, patchesOf } from './mutant.ts';
import { ROOT } from './root.ts';

interface Insertion {
  readonly at: number;
  readonly text: string;
}

/** Returns a bug that inserts the switches of all these bugs. */
export function switchable(bugs: readonly Planted[]): Planted {
  const files = new Set(bugs.flatMap(patchesOf).map(({ file }) => file));
  const [first, ...also] = [...files].map((file) => {
    const text = readFileSync(path.join(ROOT, file), 'utf8');
    const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest);
    const insertions = bugs.flatMap((bug) => insertionsOf(bug, source));
    const replace = insertions
      .sort((one, other) => other.at - one.at)
      .reduce((all, { at, text: added }) => all.slice(0, at) + added + all.slice(at), text);
    return { file, find: text, replace };
  });
  return { id: 'switchable', title: 'bugs behind switches', ...first!, also };
}

function insertionsOf(bug: Planted, source: ts.SourceFile): Insertion[] {
  const { fileName: file, text } = source;
  // Throws unless every patch applies exactly once.
  applyMutant(bug, file, text);
  const places = patchesOf(bug)
    .filter((patch) => patch.file === file)
    .map((patch) => {
      const from = text.indexOf(patch.find);
      const body = innermostBody(source, source, from, from + patch.find.length);
      if (body === undefined) throw new Error(`${bug.id}: a patch of ${file} is in no function`);
      return { patch, body };
    });

  return [...new Set(places.map(({ body }) => body))].map((body) => {
    const [first, ...also] = places
      .filter((place) => place.body.pos >= body.pos && place.body.end <= body.end)
      .map(({ patch: { find, replace } }) => ({ file, find, replace }));
    const at = body.getStart(source);
    const patched = applyMutant({ ...bug, ...first!, also }, file, text.slice(at, body.end));
    const isOn = `globalThis.plantedBug === ${JSON.stringify(bug.id)}`;
    return ts.isBlock(body)
      ? { at: at + 1, text: `if (${isOn}) { ${patched} return; }` }
      : { at, text: `${isOn} ? (${patched}) : ` };
  });
}

function innermostBody(
  source: ts.SourceFile,
  node: ts.Node,
  from: number,
  to: number,
): ts.Node | undefined {
  const holds = (one: ts.Node): boolean => one.getStart(source) <= from && to <= one.end;
  const inner = ts.forEachChild(node, (child) =>
    holds(child) ? innermostBody(source, child, from, to) : undefined,
  );
  const body = ts.isFunctionLike(node) && 'body' in node ? node.body : undefined;
  return inner ?? (body !== undefined && holds(body) ? body : undefined);
}
