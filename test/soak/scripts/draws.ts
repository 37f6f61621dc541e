/** Draws scripts that call one function of Lua's libraries, mostly with arguments at some edge. */
import type { Stream } from '../../../sim/src/index.ts';

export interface DrawnScript {
  readonly name: string;
  readonly source: string;
}

/** C's library need not round these correctly, so builds of Redis differ in the last digit too. */
export const ROUNDED: readonly string[] =
  'acos asin atan atan2 cos cosh exp log log10 pow sin sinh tan tanh'
    .split(' ')
    .map((name) => `math.${name}`);

/** Stores and returns every result exactly, and also passes the first one to a command. */
const REPORT = `
local function show(value)
  if type(value) == 'number' then return string.format('%.17g', value) end
  if type(value) == 'string' then return '"' .. value .. '"' end
  if type(value) ~= 'table' then return type(value) == 'boolean' and tostring(value) or type(value) end
  local parts = {}
  for key, one in pairs(value) do parts[#parts + 1] = show(key) .. '=' .. show(one) end
  return '{' .. table.concat(parts, ' ') .. '}'
end
local function all(...) return { n = select('#', ...), ... } end
local function each(iterator)
  local found = {}
  for one, other in iterator do found[#found + 1] = { one, other } end
  return found
end
local function report(isDone, results)
  redis.call('SET', KEYS[1], show(results))
  if not isDone then return results end
  redis.pcall('SET', KEYS[2], results[1])
  return { results[1], results[2] }
end`;

const EDGES = [2 ** 31, 2 ** 32, 2 ** 33, 2 ** 40, 2 ** 51, 2 ** 53, 1e14, 1e15, 1798960000123];
/** C leaves the conversion of these to the processor, and scripts get the result of x86-64. */
const BEYOND = process.arch === 'x64' ? ['2^63', '-2^63', '2^63+2^11', '2^64', '1e300', '1/0'] : [];
const ODD = ['nil', 'true', '{}', '"x"', '""', '"0x10"', '" 7 "', '"1e2"'];
const WORDS = ['a', 'b', 'ab', 'A', '12', '7', ' ', '  ', ',', ':', '-', '.', '(', ')', ']', '^'];
const BYTES = ['\0', '\n', '\r', '"', '\\', '/', '%', '\x7f', '\xc3\xa9', '\xff', '\x01', '$'];
const SETS =
  '. . a b 1 , %a %d %s %w %p %l %u %x %c %z %S %W %A %. %- %% %] [ab] [^,] [%d.] [a-c] [^%s] []] [a-] [%a-z] [^]] \xc3 [\x80-\xff]';
const OTHER_ITEMS = '() %b() %baa %f[%w] %f[%W] %f[%z] %1 %2 %0 ( ) [ [a % %b %f ^ $ * - ? \0 [^';
const JSON_NUMBERS = '-0 0.1 1e5 1E-7 01 +1 1. .5 -.5 - 0x1F 0x 0x1.8p1 1e 1e400 inf -Infinity NaN';
const JSON_STRINGS = String.raw`a é \n \/ \" \u00e9 \u0000 \u0022 \ud83d\ude00 \ud83d \udc00 \u12 \x`;

export class ScriptDraws {
  readonly #stream: Stream;
  readonly #calls: readonly (readonly [name: string, body: () => string])[];

  constructor(stream: Stream) {
    this.#stream = stream;
    const [number, text] = [() => this.#number(), () => this.#text()];
    const [position, pattern] = [() => this.#position(), () => this.#pattern()];
    const list = (): string => `{${this.#several(5, () => this.#pick([number, text])()).join()}}`;
    const call = (name: string, ...args: (() => string)[]) =>
      [name, () => `return all(${this.#call(name, args)})`] as const;
    const onList = (name: string, ...args: (() => string)[]) =>
      [
        name,
        () => `local t = ${list()} return all(t, ${this.#call(name, [() => 't', ...args])})`,
      ] as const;
    const calls = (library: string, names: string, ...args: (() => string)[]) =>
      names.split(' ').map((name) => call(`${library}.${name}`, ...args));
    const often = <T>(times: number, one: T): T[] => Array.from({ length: times }, () => one);

    const replacement = (): string =>
      this.#pick([
        () => quoted(this.#several(3, () => this.#word('x %0 %1 %2 %% %a % -')).join('')),
        () => 'function(one, other) return other or one == "a" and 5e9 end',
        () => '{a = 1.5, b = false, ab = "x", [","] = {}, [2] = "two"}',
        number,
      ])();
    const flag = (): string => this.#word('true false nil');
    this.#calls = [
      ...often(12, ['string.format', () => `return all(${this.#format()})`] as const),
      ...often(6, call('string.find', text, pattern, position)),
      call('string.find', text, () => quoted(this.#pick(WORDS)), position, flag),
      ...often(6, call('string.match', text, pattern, position)),
      ...often(6, call('string.gsub', text, pattern, replacement, position)),
      ...['gmatch', 'gmatch', 'gfind'].map(
        (name) =>
          [
            `string.${name}`,
            () => `return all(each(string.${name}(${text()}, ${pattern()})))`,
          ] as const,
      ),
      ...calls('string', 'sub sub sub byte byte', text, position, position),
      ['string.sub', () => `local s = ${text()} return all(s:sub(${position()}))`],
      ...calls('string', 'len lower upper reverse', text),
      call('string.rep', text, () => this.#wrapped(-2, 4)),
      call('string.char', ...often(2, () => this.#wrapped(60, 270))),
      ...often(4, ['tonumber', () => `return all(${this.#tonumber()})`] as const),
      ['tostring', () => `return all(tostring(${number()}))`],
      ['operators', () => `return all(${number()} ${this.#word('+ - * / % ..')} ${number()})`],
      ...calls('math', 'abs ceil floor deg rad frexp modf sqrt', number),
      ...calls('math', 'fmod max min', number, number),
      call('math.ldexp', number, position),
      ...ROUNDED.map((name) => call(name, number, number)),
      ...often(4, ['math.random', () => this.#random()] as const),
      onList('table.insert', () => this.#wrapped(1, 8), number),
      onList('table.remove', position),
      onList('table.concat', text, position, position),
      onList('table.sort'),
      onList('table.getn'),
      ['table.maxn', () => `return all(table.maxn({[${number()}] = 1, 2}))`],
      onList('unpack', ...often(2, () => this.#wrapped(-1, 6))),
      ...calls('bit', 'tobit bnot bswap', number),
      ...calls('bit', 'band bor bxor', number, number, number),
      ...calls('bit', 'lshift rshift arshift rol ror', number, position),
      call('bit.tohex', number, () => this.#wrapped(-10, 10)),
      ...often(
        6,
        call('cjson.encode', () => this.#value(2)),
      ),
      ...often(
        6,
        call('cjson.decode', () => quoted(this.#damaged(this.#json(2)))),
      ),
      ...often(3, [
        'cjson',
        () => `return all(cjson.encode(cjson.decode(${quoted(this.#json(3))})))`,
      ] as const),
      call('redis.sha1hex', () => this.#value(0)),
    ];
  }

  next(): DrawnScript {
    const [name, body] = this.#pick(this.#calls);
    return { name, source: `${REPORT}\nreturn report(pcall(function() ${body()} end))` };
  }

  #pick<T>(from: readonly T[]): T {
    return from[this.#stream.below(from.length)]!;
  }

  #word(words: string): string {
    return this.#pick(words.split(' '));
  }

  #oneIn(count: number): boolean {
    return this.#stream.below(count) === 0;
  }

  #between(low: number, high: number): number {
    return low + this.#stream.below(high - low + 1);
  }

  #several(most: number, draw: () => string): string[] {
    return Array.from({ length: this.#between(0, most) }, draw);
  }

  /** Some calls lack their last arguments, or have one of another type. */
  #call(name: string, args: readonly (() => string)[]): string {
    const count = args.length - (this.#oneIn(args.length > 2 ? 2 : 12) ? this.#between(1, 2) : 0);
    const given = args.slice(0, Math.max(0, count));
    return `${name}(${given.map((draw) => (this.#oneIn(30) ? this.#pick(ODD) : draw())).join(', ')})`;
  }

  #finite(): number {
    const base = this.#oneIn(4) ? 0 : this.#pick(EDGES);
    const fraction = this.#oneIn(4) ? this.#pick([0.5, 0.25, 0.999, 1e-5, 1.5e-7]) : 0;
    const offset = this.#oneIn(4) ? this.#between(0, 2 ** 30) : this.#between(-3, 3);
    return (base + offset + fraction) * (this.#oneIn(4) ? -1 : 1);
  }

  /** Arguments of scripts are strings, so some numbers are too. */
  #number(): string {
    if (BEYOND.length > 0 && this.#oneIn(15)) return `(${this.#pick(BEYOND)})`;
    return this.#oneIn(8) ? `"${this.#finite()}"` : `(${this.#finite()})`;
  }

  #position(): string {
    return this.#oneIn(3) ? this.#number() : this.#wrapped(-6, 8);
  }

  /** Its lower 32 bits are in the range. With others, Redis would work for minutes. */
  #wrapped(low: number, high: number): string {
    const above = this.#oneIn(3) ? this.#pick([2 ** 32, -(2 ** 32), 2 ** 40]) : 0;
    return String(above + this.#between(low, high));
  }

  #text(): string {
    if (this.#oneIn(20)) return `(${this.#finite()})`;
    const piece = (): string => this.#pick(this.#oneIn(6) ? BYTES : WORDS);
    return quoted(this.#several(this.#oneIn(10) ? 40 : 10, piece).join(''));
  }

  #pattern(): string {
    const item = (): string => {
      if (this.#oneIn(10)) return this.#word(OTHER_ITEMS);
      const repeated = this.#word(SETS) + this.#pick(['', '', '*', '*', '+', '-', '?']);
      return this.#oneIn(4) ? `(${repeated}${this.#oneIn(4) ? item() : ''})` : repeated;
    };
    const items = item() + this.#several(2, item).join('');
    return quoted(`${this.#oneIn(5) ? '^' : ''}${items}${this.#oneIn(6) ? '$' : ''}`);
  }

  #format(): string {
    const directive = (): string => {
      const flags = this.#several(2, () => this.#pick([...'-+ #0'])).join('');
      const width = this.#pick(['', '', '5', '20', '13']);
      const precision = this.#pick(['', '', '', '.', '.0', '.3', '.14', '.20']);
      const letter = this.#oneIn(40) ? this.#word('l 123d') : this.#pick([...'dddiuoxxXcefgGsq']);
      return `${this.#pick(['', ':', '%%', '\0'])}%${this.#oneIn(3) ? '' : flags + width + precision}${letter}`;
    };
    const directives = [directive(), ...this.#several(2, directive)];
    const args = directives.map(() => (this.#oneIn(30) ? this.#text() : this.#number()));
    return `string.format(${[quoted(directives.join('')), ...args].join(', ')})`;
  }

  #tonumber(): string {
    const base = this.#pick([2, 8, 10, 10, 16, 16, 16, 36, 37]);
    const digits = this.#oneIn(8)
      ? this.#word('ffffffffffffffff 10000000000000000 zz 0x 1.5 1e3')
      : Math.trunc(Math.abs(this.#finite())).toString(Math.min(36, base));
    const before = this.#pick(['', '', '', ' ', '-', '+', '0x', '-0X']);
    const after = this.#pick(['', '', '', '', ' ', '\n', 'g', '\0x']);
    return `tonumber(${quoted(before + digits + after)}, ${this.#wrapped(base, base)})`;
  }

  #random(): string {
    const draw = (): string => `math.random(${this.#several(2, () => this.#position()).join()})`;
    return `math.randomseed(${this.#number()}) return all(math.random(), ${draw()})`;
  }

  #value(depth: number): string {
    const inner = (): string => this.#value(depth - 1);
    const key = (): string => (this.#oneIn(3) ? this.#position() : quoted(this.#pick(WORDS)));
    const scalars = [
      () => this.#number(),
      () => this.#number(),
      () => this.#text(),
      () => this.#word('true false nil cjson.null 1/3 1e-5 1e21 0.0001 type'),
    ];
    if (depth === 0 || this.#oneIn(4)) return this.#pick(scalars)();
    const field = (): string => `[${this.#oneIn(40) ? 'true' : key()}] = ${inner()}`;
    return `{${this.#several(4, this.#oneIn(2) ? inner : field).join()}}`;
  }

  #json(depth: number): string {
    const inner = (): string => this.#json(depth - 1);
    const key = (): string => this.#word('id name 10 2 a expiresAt __proto__ owner');
    const piece = (): string => (this.#oneIn(8) ? this.#word(JSON_STRINGS) : this.#pick(WORDS));
    if (depth > 0 && !this.#oneIn(4)) {
      if (this.#oneIn(3)) return `[${this.#several(4, inner).join(', ')}]`;
      return `{${this.#several(5, () => `"${key()}":${inner()}`).join(',\n')}}`;
    }
    return this.#pick([
      () => (this.#oneIn(4) ? this.#word(JSON_NUMBERS) : String(this.#finite())),
      () => `"${this.#several(3, piece).join('')}"`,
      () => this.#word('true false null'),
    ])();
  }

  #damaged(json: string): string {
    if (!this.#oneIn(3)) return json;
    const at = this.#between(0, json.length);
    const inserted = this.#pick(['', ...BYTES, ...'{}[],: 1tn']);
    return json.slice(0, at) + inserted + json.slice(at + this.#between(0, 1));
  }
}

/** A literal of Lua, with one byte per character. */
function quoted(text: string): string {
  const escaped = (character: string): string =>
    `\\${String(character.charCodeAt(0)).padStart(3, '0')}`;
  return `"${text.replace(/[^ -~]|["\\]/g, escaped)}"`;
}
