/** The Date header of HTTP/1 responses. Node would read the real clock, and set a real timer. */
import realHttp from 'node:http';
import { wrapMethod } from '../realm/methods.ts';
import { runningThread, type ThreadHost } from '../thread-host.ts';

/** Internals of Node on which libraries rely, too. */
interface Message {
  sendDate: boolean;
  _header: string;
}

/** Node writes these after the date, unless the program has set them. */
const ADDED = /^(connection|keep-alive|content-length|transfer-encoding):/i;

export const httpDate = (host: ThreadHost): string => new Date(host.wallMillis()).toUTCString();

/** `headers` is an object, a list of pairs, or a list of alternating names and values. */
function namesIn(headers: unknown): string[] {
  const names: unknown[] = Array.isArray(headers)
    ? headers.flatMap((one, at) => (Array.isArray(headers[0]) ? [one[0]] : at % 2 ? [] : [one]))
    : Object.keys(headers ?? {});
  return names.map((name) => String(name).toLowerCase());
}

function withDate(header: string, own: readonly string[], date: string): string {
  let end = header.length - 2;
  for (;;) {
    const start = header.lastIndexOf('\n', end - 2) + 1;
    const name = ADDED.exec(header.slice(start, end))?.[1]?.toLowerCase();
    if (name === undefined || own.includes(name)) break;
    end = start;
  }
  return `${header.slice(0, end)}Date: ${date}\r\n${header.slice(end)}`;
}

export function installHttpDate(): void {
  wrapMethod(
    realHttp.OutgoingMessage.prototype,
    '_storeHeader',
    (original) =>
      function (...args) {
        const message = this as Message;
        const host = runningThread();
        if (host === null || !message.sendDate) return Reflect.apply(original, this, args);

        message.sendDate = false;
        try {
          Reflect.apply(original, this, args);
        } finally {
          message.sendDate = true;
        }
        const own = namesIn(args[1]);
        if (!own.includes('date')) message._header = withDate(message._header, own, httpDate(host));
        return undefined;
      },
  );
}
