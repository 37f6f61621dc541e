/**
 * Adds the simulator's hooks to the libraries for ids that a test has imported itself. Their code
 * can no longer be changed, and only a debugger can reach the variables of a module. So each hook
 * is called by the condition of a breakpoint, which is always false and never stops the program.
 */
import { readFileSync } from 'node:fs';
import type { Debugger, Session } from 'node:inspector';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { isIdPackage, noteHooked, withAmbient } from '../../../../../sim/src/index.ts';
import { framesIn, packageAround } from '../../../../basics/src/index.ts';
import { forwardCopiesOfCrypto } from './copied-crypto.ts';
import { HOOKS, hookCallsIn } from './hook-calls.ts';
import { connectedSession } from './inspector.ts';

/** The protocols and definitions for which the scripts were listed. */
const knownSystems = new WeakSet<object>();
const hookedScripts = new Set<string>();
let hasForwardedCrypto = false;

/** `system` is a protocol or a definition. A new one may have loaded further libraries. */
export function hookLoadedIdLibraries(system: object): void {
  if (knownSystems.has(system) || !process.features.inspector) return;
  knownSystems.add(system);
  withAmbient(() => {
    if (!hasForwardedCrypto) forwardCopiesOfCrypto();
    hasForwardedCrypto = true;
    // Listing the scripts takes about 0.1 s, which other projects should not pay.
    if (projectFolders().some(dependsOnIdLibrary)) setBreakpoints();
  });
}

/** The working directory, and the folders of the user's files that have called the simulator. */
function projectFolders(): string[] {
  const files = framesIn(new Error().stack).filter(({ owner }) => owner === 'user');
  const folderOf = ({ file }: { readonly file: string }): string =>
    path.dirname(file.startsWith('file:') ? fileURLToPath(file) : path.resolve(file));
  return [...new Set([process.cwd(), ...files.map(folderOf)])];
}

function dependsOnIdLibrary(folder: string): boolean {
  try {
    const { dependencies, devDependencies } = JSON.parse(
      readFileSync(path.join(folder, 'package.json'), 'utf8'),
    );
    if (Object.keys({ ...dependencies, ...devDependencies }).some(isIdPackage)) return true;
  } catch {
    // Most folders have no package.json.
  }
  return path.dirname(folder) !== folder && dependsOnIdLibrary(path.dirname(folder));
}

function setBreakpoints(): void {
  const session = connectedSession();
  const scripts: Debugger.ScriptParsedEventDataType[] = [];
  session.on('Debugger.scriptParsed', ({ params }) => {
    if (isIdPackage(packageAround(params.url)) && !hookedScripts.has(params.scriptId))
      scripts.push(params);
  });
  session.post('Debugger.enable');
  session.removeAllListeners();
  if (scripts.length === 0) {
    session.disconnect();
    return;
  }

  if (hookedScripts.size === 0) watchStoredFunctions(session);
  for (const { scriptId, url } of scripts) {
    hookedScripts.add(scriptId);
    noteHooked(packageAround(url)!);
    session.post('Debugger.getScriptSource', { scriptId }, (error, result) => {
      const source = error === null ? result.scriptSource : '';
      for (const { body, code } of hookCallsIn(`${url} ${scriptId}`, source)) {
        // A condition is slow. Without it, the simulator recognizes the library by the stack.
        if (code === '') continue;
        const lines = source.slice(0, body.start).split('\n');
        const location = {
          scriptId,
          lineNumber: lines.length - 1,
          columnNumber: lines.at(-1)!.length,
        };
        session.post('Debugger.setBreakpoint', { location, condition: `${code}, false` }, () => {});
      }
    });
  }
}

/** A library may hold one of these in a constant, where no trap can replace it. */
function watchStoredFunctions(session: Session): void {
  for (const name of ['randomUUID', 'randomBytes', 'randomFillSync']) {
    const expression = `((one) => (one.name === 'trap' ? Object.getPrototypeOf(one) : one))(process.getBuiltinModule('node:crypto').${name})`;
    session.post('Runtime.evaluate', { expression }, (_, found) => {
      const condition = `${HOOKS}?.noteEscape('crypto.${name}'), false`;
      session.post(
        'Debugger.setBreakpointOnFunctionCall',
        { objectId: found?.result.objectId, condition },
        () => {},
      );
    });
  }
}
