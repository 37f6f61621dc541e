/** Reads the requests that programs send over HTTP/1 or SMTP, and turns them into rows. */
import { brotliDecompressSync, unzipSync } from 'node:zlib';
import { patternOf, type RowChange } from '../../servers/changes/changes.ts';
import { type Statement, shortened } from '../../servers/sessions/session.ts';

const REQUEST_LINE = /^([A-Z]+) (\S+) HTTP\/1\.[01]\r\n/;
const RECIPIENT = /^RCPT TO: ?<([^>]*)>/i;
const STATUS_LINE = /^(?:HTTP\/1\.[01] )?([2-5]\d\d)\b/;
const INTERIM_RESPONSE = /^HTTP\/1\.1 10[023].*?\r\n\r\n/s;
const IDEMPOTENCY_KEY =
  /(?:idempoten\w*?[-_]?(?:key|token)|paypal-request-id|deduplication_?id)"? *[:=] *"?(?!null\b)([^\s"&]+)/i;
/** The rest of a longer message is not kept. */
const MAX_MESSAGE = 65_536;
const MAX_SHOWN = 200;

const latin1 = (bytes: Uint8Array): string =>
  Buffer.from(bytes.subarray(0, MAX_MESSAGE)).toString('latin1');

/** Tells whether the name of a table, or the text of a statement, is that of a call. */
export const isCall = (text: string): boolean => /^[A-Z]+ \/\//.test(text);

/** A compressed body that is incomplete, or very large, is treated as empty. */
function decompressed(bytes: Buffer, encoding: string): string {
  if (encoding === '') return String(bytes);
  try {
    const inflate = encoding === 'br' ? brotliDecompressSync : unzipSync;
    return String(inflate(bytes, { maxOutputLength: 16 * MAX_MESSAGE }));
  } catch {
    return '';
  }
}

class Message {
  text = '';

  add(bytes: Uint8Array): void {
    if (this.text.length < MAX_MESSAGE)
      this.text = (this.text + latin1(bytes)).replace(INTERIM_RESPONSE, '');
  }

  header(name: string): string {
    const [head] = this.text.split('\r\n\r\n', 1);
    return new RegExp(`^${name}: *(.*)`, 'im').exec(head!)?.[1] ?? '';
  }

  get body(): string {
    const start = this.text.indexOf('\r\n\r\n');
    if (start < 0) return '';
    const body = this.text.slice(start + 4);
    const isChunked = this.header('transfer-encoding') !== '';
    const joined = isChunked ? body.replaceAll(/(^|\r\n)(0\r\n\r\n$|[\da-f]+\r\n)/gi, '') : body;
    return decompressed(Buffer.from(joined, 'latin1'), this.header('content-encoding')).trim();
  }
}

/** Holds one request and its response. It is also a statement, whose answer can be delayed. */
export class Call implements Statement {
  readonly request = new Message();
  readonly response = new Message();
  readonly method: string;
  readonly target: string;
  readonly block = 0;
  readonly #program: string;

  /** Returns null unless these bytes begin a request. `program` is the name of their receiver. */
  static begin(bytes: Uint8Array, program: string): Call | null {
    const text = latin1(bytes);
    const [, method, target] = REQUEST_LINE.exec(text) ?? [];
    if (method !== undefined) return new Call(method, program, target!);
    const [, recipient] = RECIPIENT.exec(text) ?? [];
    return recipient === undefined ? null : new Call('MAIL', program, `?to=${recipient}`);
  }

  private constructor(method: string, program: string, target: string) {
    this.method = method;
    this.#program = program;
    this.target = target;
  }

  get commits(): boolean {
    return !/^(GET|HEAD|OPTIONS)$/.test(this.method);
  }

  get #body(): string {
    return this.method === 'MAIL' ? '' : this.request.body;
  }

  get text(): string {
    const text = `${this.method} //${this.#program}${this.target} ${this.#body}`;
    return shortened(text.trim(), MAX_SHOWN);
  }

  /** The status is null until the response has begun. */
  get status(): number | null {
    const [, status] = STATUS_LINE.exec(this.response.text) ?? [];
    return status === undefined ? null : Number(status);
  }

  /** Calls with the same identity take effect once. HTTP defines PUT and DELETE as idempotent. */
  get identity(): unknown {
    const [, key] = IDEMPOTENCY_KEY.exec(this.request.text) ?? [];
    if (key === undefined && !/^(PUT|DELETE)$/.test(this.method)) return this;
    return `${this.method} ${this.#program}${this.target} ${key ?? this.#body}`;
  }

  toRow(): RowChange {
    const [path, query] = this.target.split('?');
    const fields = (text = ''): object => Object.fromEntries(new URLSearchParams(text));
    const isForm = this.request.header('content-type').includes('urlencoded');
    const parts = path!.split('/').map((part) => (/^v\d$/.test(part) ? part : patternOf(part)));
    return {
      table: `${this.method} //${this.#program}${parts.join('/')}`,
      before: null,
      after: {
        ...(parts.includes('*') && { path }),
        ...fields(query),
        ...(this.#body && { '': isForm ? fields(this.#body) : this.#body }),
      },
      ids: {},
    };
  }
}

/** Returns a new row for each call that has taken effect. */
export function callsAsRows(calls: readonly Call[]): RowChange[] {
  const effective = new Map<unknown, Call>();
  for (const call of calls) {
    const isAccepted = call.commits && (call.status ?? 0) < 400;
    if (isAccepted && !effective.has(call.identity)) effective.set(call.identity, call);
  }
  return [...effective.values()].map((call) => call.toRow());
}
