/** Decodes RESP 2 and 3, the protocol of Redis. */
import {
  type Answer,
  type Session,
  type Statement,
  shortened,
  shownValue,
  Unread,
} from './session.ts';

const MAX_TEXT = 200;
/** The elements of an aggregate that are kept for display. */
const MAX_ELEMENTS = 24;

/** Commands that change nothing. All others, and all scripts, count as writes. */
const READS = new RegExp(
  `^(${[
    'acl|auth|client|cluster|command|config|dbsize|discard|echo|function|hello|info|multi|ping|quit',
    'bgrewriteaof|bgsave|lastsave|latency|lolwut|memory|pubsub|readonly|replconf|reset|save|slowlog',
    'role|script|select|time|(un)?watch|wait(aof)?|.*subscribe|.*_ro',
    'dump|exists|keys|object|randomkey|touch|type|h?p?(ttl|expiretime)|[hsz]?scan',
    'm?get|getrange|lcs|strlen|substr|bitcount|bitpos|getbit|pfcount|geo(dist|hash|pos|search)',
    'hm?get|hgetall|hkeys|hvals|hlen|hexists|hrandfield|hstrlen|llen|lindex|lrange|lpos',
    'scard|smembers|sm?ismember|[sz](diff|inter|intercard|randmember|union)',
    'zcard|z(lex)?count|zm?score|z(rev)?(rank|range|rangebyscore|rangebylex)',
    'xlen|x(rev)?range|xread|xinfo|xpending',
  ].join('|')})$`,
);
/** With these, nil means that nothing has changed: no element came, or a WATCH has failed. */
const NIL_IS_NO_CHANGE = /^(EXEC|B?[LRS]M?POP\w*|B?ZM?POP\w*|B?LMOVE|XREADGROUP|GETDEL)\b/;
/** After these, the server's bytes are no longer one reply for each command. */
const ENDS_REPLIES = /^(p?sync|monitor|client reply)\b/i;

/** Elements per unit of the announced count, by the type's first byte. */
const AGGREGATES: Readonly<Record<string, number>> = { '*': 1, '~': 1, '>': 1, '%': 2, '|': 2 };
const BLOBS = '$=!';

interface Value {
  readonly type: string;
  readonly text: string;
  /** The first elements of an aggregate, and the number of all. */
  readonly elements: readonly string[];
  readonly size: number;
}

interface Aggregate {
  readonly type: string;
  readonly size: number;
  readonly elements: string[];
  missing: number;
}

const simple = (type: string, text: string): Value => ({ type, text, elements: [], size: 0 });

function completed({ type, elements, size }: Aggregate): Value {
  const text = `[${elements.join(', ')}${size > elements.length ? ', …' : ''}]`;
  return { type, text: shortened(text, MAX_TEXT), elements, size };
}

class Reader {
  readonly #unread = new Unread();
  readonly #open: Aggregate[] = [];
  #blob: { readonly type: string; readonly length: number } | null = null;

  /** Returns the top-level values that these bytes complete. */
  read(bytes: Uint8Array): readonly Value[] {
    this.#unread.add(bytes);
    const values: Value[] = [];
    for (let value = this.#next(); value !== null; value = this.#next()) {
      const complete = this.#nest(value);
      if (complete !== null) values.push(complete);
    }
    return values;
  }

  /** The next value without elements. Null if more bytes are needed. */
  #next(): Value | null {
    while (this.#blob === null) {
      const line = this.#unread.takeLine();
      if (line === null) return null;
      if (line === '') continue;

      const type = line[0]!;
      const isCounted = Object.hasOwn(AGGREGATES, type) || BLOBS.includes(type);
      const count = isCounted ? Number.parseInt(line.slice(1), 10) : 0;
      if (type === '_' || !(count >= 0)) return simple('_', 'nil');
      if (!isCounted) return '+-:,#('.includes(type) ? simple(type, line.slice(1)) : inline(line);
      if (BLOBS.includes(type)) this.#blob = { type, length: count };
      else if (count === 0) return simple(type, '[]');
      else {
        const size = count * AGGREGATES[type]!;
        this.#open.push({ type, size, elements: [], missing: size });
      }
    }

    const { type, length } = this.#blob;
    const bytes = this.#unread.take(length + 2);
    if (bytes === null) return null;
    this.#blob = null;
    return simple(type, shownValue(bytes.subarray(0, length)) || '""');
  }

  /** Adds a value to the aggregates around it. Returns the outermost one, if that completes it. */
  #nest(innermost: Value): Value | null {
    let value = innermost;
    // Attributes only annotate the value that follows.
    while (value.type !== '|') {
      const parent = this.#open.at(-1);
      if (parent === undefined) return value;
      if (parent.elements.length < MAX_ELEMENTS) parent.elements.push(value.text);
      parent.missing -= 1;
      if (parent.missing > 0) return null;
      value = completed(this.#open.pop()!);
    }
    return null;
  }
}

/** A command as it is typed into a terminal. */
function inline(line: string): Value {
  const words = line.split(/\s+/);
  return { type: '*', text: line, elements: words.slice(0, MAX_ELEMENTS), size: words.length };
}

/** A script and its keys would fill the line, and hide its arguments. */
function scriptCall([script = '', count = '', ...rest]: readonly string[]): readonly string[] {
  const keys = Number(count);
  const others = keys > 2 ? [rest[0]!, '…', ...rest.slice(keys)] : rest;
  return [shortened(script, 9), count, ...others];
}

export class RedisSession implements Session {
  readonly #requests = new Reader();
  readonly #replies = new Reader();
  readonly #pending: Statement[] = [];
  #blocks = 0;
  #isInBlock = false;
  #hasBlockWritten = false;
  #isConfirmed = false;
  #hasSubscribed = false;
  #isOpaque = false;

  request(bytes: Uint8Array): readonly Statement[] {
    return this.#isOpaque ? [] : this.#requests.read(bytes).map((command) => this.#begin(command));
  }

  #begin({ elements, size }: Value): Statement {
    const [first = '', ...words] = elements;
    const name = first.toLowerCase();
    if (name === 'multi') {
      this.#isInBlock = true;
      this.#hasBlockWritten = false;
      this.#blocks += 1;
    }
    const writes = name !== 'exec' && !READS.test(name);
    this.#hasBlockWritten ||= writes;

    const shown = name.startsWith('eval') ? scriptCall(words) : words;
    const text = [first.toUpperCase(), ...shown, ...(size > elements.length ? ['…'] : [])].join(
      ' ',
    );
    const statement = {
      text: shortened(text, MAX_TEXT),
      commits: this.#isInBlock ? name === 'exec' && this.#hasBlockWritten : writes,
      block: this.#isInBlock ? this.#blocks : 0,
    };
    if (name === 'exec' || name === 'discard' || name === 'reset') this.#isInBlock = false;
    this.#hasSubscribed ||= name.endsWith('subscribe');
    this.#isOpaque ||= ENDS_REPLIES.test(text);
    this.#pending.push(statement);
    return statement;
  }

  reply(bytes: Uint8Array): readonly Answer[] {
    if (this.#isOpaque) return [];
    return this.#replies.read(bytes).map((value) => {
      const statement = this.#answers(value) ? (this.#pending.shift() ?? null) : null;
      const isError = value.type === '-' || value.type === '!';
      if (statement?.commits && !isError)
        this.#isConfirmed ||= value.type !== '_' || !NIL_IS_NO_CHANGE.test(statement.text);
      return { statement, text: value.text, isError };
    });
  }

  takeCommit(): boolean {
    const isConfirmed = this.#isConfirmed;
    this.#isConfirmed = false;
    return isConfirmed;
  }

  /** Messages of channels answer nothing. Of the confirmations of one command, the first does. */
  #answers({ type, elements: [kind = ''] }: Value): boolean {
    const isOfChannel = this.#hasSubscribed && /^[ps]?(message|(un)?subscribe)$/.test(kind);
    if (type !== '>' && !isOfChannel) return true;
    return this.#pending[0]?.text.split(' ')[0] === kind.toUpperCase();
  }
}
