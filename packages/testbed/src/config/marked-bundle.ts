/**
 * Loads an instrumented copy of a config, whose functions record that they were called. V8's own
 * coverage is not used, because it would discard the thread's optimised code, and reset the counts
 * of a user's coverage tool.
 */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapping } from 'node:module';
import path from 'node:path';
import { type AnyNode, type Function as FunctionNode, parse } from 'acorn';
import { HOSTS, setTraps } from '../../../../sim/src/index.ts';
import { defaultOf, importBundle } from '../../../support/src/index.ts';
import { withPrologues } from '../function-source.ts';
import { type Config, configOf } from './define.ts';
import { loadOn } from './load-reads.ts';
import { filesOfBundle } from './own-source.ts';

const CALLED = 'seedraft_called';

interface Marked {
  readonly node: FunctionNode;
  /** Undefined for a callback without a name. */
  readonly name: string | undefined;
  /** The index of the enclosing function, or -1. */
  readonly outer: number;
}

interface MarkedConfig {
  readonly config: Config;
  /**
   * Lists the named functions that have not been called, in the form `compact (log.ts:4)`. Omits
   * functions that are nested in another uncalled function.
   */
  uncalled(): string[];
}

export async function loadMarked(module: string): Promise<MarkedConfig> {
  const files = filesOfBundle(module);
  const text = files.map(({ code }) => code).join('');
  // Keep only the user's files. Blank out the other files, and the helpers that the bundler puts
  // before the first file. Using spaces preserves the offsets.
  const own = files.map(({ code, isOwn }) =>
    isOwn && code.startsWith('//') ? code : ' '.repeat(code.length),
  );
  const functions = functionsIn(own.join(''));
  setTraps();
  const loaded = await loadOn(HOSTS[0], [], () =>
    importBundle(module, 'marked', withMarks(text, functions)),
  );
  const called = (loaded as Record<typeof CALLED, Uint8Array>)[CALLED];
  const encodedMap = readFileSync(module, 'utf8').split('base64,').at(-1)!;
  const map = new SourceMap(JSON.parse(Buffer.from(encodedMap, 'base64').toString()));

  const describe = ({ node, name }: Marked): string => {
    const lines = text.slice(0, node.start).split('\n');
    const found = map.findEntry(lines.length - 1, lines.at(-1)!.length) as SourceMapping;
    return `${name} (${path.basename(found.originalSource)}:${found.originalLine + 1})`;
  };
  return {
    config: configOf(defaultOf(loaded)) as Config,
    uncalled: () =>
      functions
        .filter(({ name, outer }, index) => name && !called[index] && called[outer] !== 0)
        .map(describe),
  };
}

function functionsIn(code: string): Marked[] {
  const functions: Marked[] = [];
  const visit = (node: AnyNode, parent: AnyNode, outer: number): void => {
    // The bundler makes a getter for each export of a module that is imported as a whole.
    if (node.type === 'CallExpression' && code.startsWith('__export(', node.start)) return;
    const name = nameOf(node, parent);
    // The bundler defines variables with this prefix in the user's files.
    if (name?.startsWith('seedraft_')) return;
    const inner = 'params' in node ? functions.push({ node, name, outer }) - 1 : outer;
    for (const child of Object.values(node).flat())
      if (typeof child?.type === 'string') visit(child, node, inner);
  };
  const program = parse(code, {
    ecmaVersion: 'latest',
    allowImportExportEverywhere: true,
    allowAwaitOutsideFunction: true,
  });
  visit(program, program, -1);
  return functions;
}

/** The node's own name, or that of the variable, property or method whose value it is. */
function nameOf(node: AnyNode, parent: AnyNode): string | undefined {
  const variable = parent.type === 'VariableDeclarator' ? parent.id : undefined;
  const id = ('id' in node && node.id) || ('key' in parent ? parent.key : variable);
  if (id?.type === 'Literal') return String(id.value);
  if (id?.type === 'PrivateIdentifier') return `#${id.name}`;
  return id?.type === 'Identifier' ? id.name : undefined;
}

function withMarks(text: string, functions: readonly Marked[]): string {
  const marks = functions.map(({ node: { body } }, index) => ({
    body,
    code: `${CALLED}[${index}] = 1`,
  }));
  return `export const ${CALLED} = new Uint8Array(${functions.length});${withPrologues(text, marks)}`;
}
