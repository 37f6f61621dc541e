/** Gives sharp's addon buffers in place of paths, so that it uses the simulated machine's files. */
import { posix } from 'node:path';
import { notSimulated } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import type { Callable, Exports } from './calls.ts';

type Options = Readonly<Record<string, unknown>>;
type Files = typeof import('node:fs');

/** The options that hold images. */
const INPUTS = ['input', 'boolean', 'composite', 'join', 'joinChannelIn'];
const FORMATS: Readonly<Record<string, string>> = {
  avif: 'heif',
  gif: 'gif',
  heic: 'heif',
  heif: 'heif',
  jpe: 'jpeg',
  jpeg: 'jpeg',
  jpg: 'jpeg',
  png: 'png',
  tif: 'tiff',
  tiff: 'tiff',
  webp: 'webp',
};
const BUILT_IN_PROFILE = /^(|srgb|p3|cmyk)$/i;

function withBuffers(fs: Files, input: unknown): unknown {
  if (Array.isArray(input)) return input.map((one) => withBuffers(fs, one));
  if (typeof input !== 'object' || input === null) return input;
  // An image of `composite` is one level down.
  if ('input' in input) return { ...input, input: withBuffers(fs, input.input) };
  if ('textFontfile' in input) throw notSimulated("uses sharp's option fontfile");
  const { file, ...rest } = input as Options;
  if (typeof file !== 'string') return input;
  if (!fs.existsSync(file)) throw new Error(`Input file is missing: ${file}`);
  return { ...rest, buffer: fs.readFileSync(file) };
}

function inMemory(fs: Files, options: Options): Options {
  const { fileOut = '', formatOut, withIccProfile = '' } = options as Record<string, string>;
  const extension = posix.extname(fileOut).slice(1).toLowerCase();
  if (!BUILT_IN_PROFILE.test(withIccProfile)) throw notSimulated('gives sharp an ICC file');
  if (fileOut !== '' && (formatOut === 'dz' || /^(dzi|zip|szi|v|vips)$/.test(extension))) {
    throw notSimulated(`lets sharp write tiles or its own format to ${fileOut}`);
  }

  const inputs = INPUTS.filter((name) => name in options);
  return {
    ...options,
    ...Object.fromEntries(inputs.map((name) => [name, withBuffers(fs, options[name])])),
    fileOut: '',
    formatOut: formatOut === 'input' ? (FORMATS[extension] ?? formatOut) : formatOut,
    // These would be called from the real event loop.
    debuglog: () => {},
    queueListener: () => {},
  };
}

export function sharpOnFiles(addon: Exports, host: ThreadHost): object {
  const fs = host.builtin('fs') as Files;
  const onFiles = (native: Callable) => (options: Options, done: Callable) => {
    const save = (error: unknown, data: unknown, info: unknown): unknown => {
      if (error) return done(error);
      try {
        fs.writeFileSync(options.fileOut as string, data as Buffer);
      } catch (failure) {
        return done(failure);
      }
      return done(null, info);
    };
    try {
      native(inMemory(fs, options), options.fileOut ? save : done);
    } catch (error) {
      host.afterWork('light', () => done(error));
    }
  };
  return {
    metadata: onFiles(addon.metadata!),
    pipeline: onFiles(addon.pipeline!),
    stats: onFiles(addon.stats!),
    // The real ones describe the real machine, and what earlier runs have left.
    cache: () => ({ memory: {}, files: {}, items: {} }),
    concurrency: () => 1,
    counters: () => ({ queue: 0, process: 0 }),
  };
}
