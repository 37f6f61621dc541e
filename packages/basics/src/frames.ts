/**
 * Reads stack traces, and tells whose code each frame is. Our own code is recognised by the root of
 * this installation, since a user's folders may have the same names as ours.
 */

export type Owner = 'user' | 'library' | 'seedraft' | 'node';

export interface Frame {
  /** Such as `Cart.total`, or '' for an anonymous function. */
  readonly called: string;
  /** The path or URL, as the stack has it. */
  readonly file: string;
  /** Such as `3:15`. */
  readonly position: string;
  readonly owner: Owner;
}

/** An error may quote a client's input in a line like this, so matching must take linear time. */
const FRAME = /^\s+at (?:async )?(?:new )?(.+):(\d+:\d+)(\))?(?: \{)?$/;
const OF_NODE = /^(?:node:|evalmachine\.|wasm:)|<anonymous>$/;
const OWN_CODE = /^(?:packages\/[a-z]+|sim)\/(?:dist|src|bin)\//;
const OWN_CODE_BELOW = /(?:^|\/)((?:packages\/[a-z]+|sim)\/(?:dist|src)\/.*)/;
const IN_PACKAGE = /^(?:.*\/)?node_modules\/((?:@[^/]+\/)?[^/]+)\/?(.*)/;
/** Simulated programs see the frames of the simulator under this prefix. */
export const SIMULATOR_PREFIX = 'seedraft:';

/** Gives a path and its file URL the same form, with forward slashes also on Windows. */
function normalised(file: string): string {
  let path = file;
  try {
    if (file.startsWith('file:'))
      path = decodeURIComponent(file.replace(/^file:(\/\/(?=\/))?/, ''));
  } catch {
    // The message of an error may have a line that only looks like a frame.
  }
  return path
    .replaceAll('\\', '/')
    .replace(/^\/?([A-Za-z]):\//, (_, drive: string) => `/${drive.toLowerCase()}:/`);
}

/** Bundles for simulated machines replace this exact expression. A CommonJS bundle has no URL. */
const url = (import.meta as { readonly url?: string }).url ?? '';
/** Undefined if this module has been bundled. */
const ROOT = /^(.*\/)packages\/basics\/(?:dist|src)\/frames\.[jt]s(?:\?.*)?$/.exec(url)?.[1];

/** Returns the path of one of seedraft's files within its installation, and null for any other. */
export function ownPath(file: string, root = ROOT): string | null {
  const path = normalised(file);
  const top = root === undefined ? null : normalised(root);
  if (top !== null && path.startsWith(top) && OWN_CODE.test(path.slice(top.length)))
    return path.slice(top.length);
  // A project may have a further installation, such as that of an earlier version.
  const [, name, inside = ''] = IN_PACKAGE.exec(path) ?? [];
  if (name !== undefined) return name === 'seedraft' && OWN_CODE.test(inside) ? inside : null;
  // Only our bundle of a simulated member has relative paths.
  return /^(?:\/|[\w+-]+:)/.test(path) ? null : (OWN_CODE_BELOW.exec(path)?.[1] ?? null);
}

/** Returns the name of the installed package that has this file, if one does. */
export const packageAround = (file: string): string | null =>
  IN_PACKAGE.exec(normalised(file))?.[1] ?? null;

export function whose(file: string, root = ROOT): Owner {
  if (OF_NODE.test(file)) return 'node';
  if (file.startsWith(SIMULATOR_PREFIX) || ownPath(file, root) !== null) return 'seedraft';
  return packageAround(file) === null ? 'user' : 'library';
}

/** Returns null for a line that is no frame, or has no position, as that of `Array.map`. */
export function parseFrame(line: string): Frame | null {
  const [, text, position = '', closing] = FRAME.exec(line) ?? [];
  if (text === undefined) return null;
  if (closing === undefined) return { called: '', file: text, position, owner: whose(text) };
  const opening = text.indexOf(' (');
  if (opening === -1) return null;
  const [called = ''] = text.slice(0, opening).split(' [as ', 1);
  const file = text.slice(opening + 2);
  return { called, file, position, owner: whose(file) };
}

/** Returns the frames of a stack trace, innermost first. */
export const framesIn = (stack = ''): Frame[] =>
  stack.split('\n').flatMap((line) => parseFrame(line) ?? []);

/** Removes the frames of these owners from a text. */
export const withoutFrames = (text: string, ...owners: readonly Owner[]): string =>
  text.replaceAll(/\n( +at .*)/g, (whole, line: string) =>
    owners.some((owner) => owner === parseFrame(line)?.owner) ? '' : whole,
  );

export const fileName = ({ file }: Frame): string => file.split(/[/\\]/).at(-1)!;
