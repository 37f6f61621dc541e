/** `respondWithFile` and `respondWithFD`, with the files of the machine. */
import type fs from 'node:fs';
import type http2 from 'node:http2';
import { assertType, codedError, invalidType, invalidValue } from '../../kernel/errors.ts';
import type { ThreadHost } from '../thread-host.ts';

type Stream = http2.ServerHttp2Stream;
type Headers = http2.OutgoingHttpHeaders;

interface Options extends http2.ServerStreamResponseOptions {
  readonly offset?: number;
  readonly length?: number;
  readonly statCheck?: (stats: fs.Stats, headers: Headers, range: object) => unknown;
  readonly onError?: (error: Error) => void;
}

const WITHOUT_BODY = [204, 205, 304];
/** The code of RST_STREAM. */
const INTERNAL_ERROR = 2;

function check(stream: Stream, headers: Headers, options: Options): void {
  if (stream.destroyed || stream.closed) {
    throw codedError(Error, 'ERR_HTTP2_INVALID_STREAM', 'The stream has been destroyed');
  }
  if (stream.headersSent) {
    throw codedError(Error, 'ERR_HTTP2_HEADERS_SENT', 'Response has already been initiated.');
  }
  assertType('options', options, 'object');
  const types = { offset: 'number', length: 'number', statCheck: 'function' };
  for (const [name, type] of Object.entries(types)) {
    const value = options[name as keyof Options];
    const actual: string = typeof value;
    if (value !== undefined && actual !== type) throw invalidValue(`options.${name}`, value);
  }
  const status = Number(headers[':status'] ?? 200);
  if (WITHOUT_BODY.includes(status) || (stream as { headRequest?: boolean }).headRequest) {
    const message = `Responses with ${status} status must not have a payload`;
    throw codedError(Error, 'ERR_HTTP2_PAYLOAD_FORBIDDEN', message);
  }
}

export function respondWithFile(kind: 'path' | 'fd') {
  return (host: ThreadHost, stream: Stream, args: unknown[]): void => {
    const [file, given, options = {}] = args as [unknown, Headers, Options];
    const headers: Headers = { ...given };
    check(stream, headers, options);
    let fd = ((file as { fd?: number } | null)?.fd ?? file) as number;
    if (kind === 'fd' && typeof fd !== 'number') {
      throw invalidType('fd', 'of type number or an instance of FileHandle', file);
    }

    const files = host.builtin('fs') as typeof fs;
    const { offset = 0, length = -1, statCheck, onError } = options;
    const start = Math.max(offset, 0);
    let body: fs.ReadStream | null = null;
    const send = (): void => {
      stream.respond(headers, options);
      if (length === 0) {
        stream.end();
        return;
      }
      const end = length < 0 ? Infinity : start + length - 1;
      body = files.createReadStream('', { fd, start, end, autoClose: kind === 'path' });
      body.on('error', () => stream.close(INTERNAL_ERROR)).pipe(stream);
    };
    const release = (): void => (body === null ? files.close(fd, () => {}) : void body.destroy());

    const fail = (error: Error): void => void (onError ? onError(error) : stream.destroy(error));
    const onStats = (error: Error | null, stats: fs.Stats): void => {
      if (error || (kind === 'path' && stats.isDirectory())) {
        fail(error ?? codedError(Error, 'ERR_HTTP2_SEND_FILE', 'Directories cannot be sent'));
        return;
      }
      if (stream.destroyed || stream.closed) return;
      if (statCheck?.call(stream, stats, headers, { offset, length }) === false) return;
      if (stream.headersSent) return;
      const left = stats.size - start;
      if (kind === 'path') headers['content-length'] = length < 0 ? left : Math.min(left, length);
      try {
        send();
      } catch (thrown) {
        stream.destroy(thrown as Error);
      }
    };
    const onOpen = (error: Error | null, opened: number): void => {
      fd = opened;
      if (error) fail(error);
      else if (stream.destroyed) release();
      else {
        stream.once('close', release);
        files.fstat(fd, onStats);
      }
    };
    if (kind === 'path') files.open(file as string, 'r', onOpen);
    else if (statCheck) files.fstat(fd, onStats);
    else send();
  };
}
