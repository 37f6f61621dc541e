/**
 * Proves that scripts compute with large integers, search long texts, and end at their limits. The
 * expected values are those of Redis 7.0; test/soak/scripts compares drawn scripts with a real one.
 */
import { expect, test } from 'vitest';
import {
  SEARCH_TOO_LONG,
  TOO_LARGE,
  TOO_LONG,
} from '../../packages/api/src/resp/scripts/limits.ts';
import { Lua, sha1Of } from '../../packages/api/src/resp/scripts/lua.ts';
import { replyOf } from '../../packages/api/src/resp/scripts/lua-values.ts';

const lua = await Lua.load();

function run(source: string, ...args: string[]) {
  const job = { sha: sha1Of(source), source, keys: [], args, random: () => 1, command: () => null };
  const result = lua.run(job);
  return result.kind === 'returned' ? result.value : result;
}

test.each([
  ["string.format('%d', 1798960000123)", '1798960000123'],
  [
    "string.format('%s:%020i:%5.1f', 'a', '-5000000000', 2^32)",
    'a:-0000000005000000000:4294967296.0',
  ],
  ["('%u %o %#X'):format(2^32, 2^33, -1)", '4294967296 100000000000 0XFFFFFFFFFFFFFFFF'],
  ["('%c%c%c'):format(65, 2^40, -190)", 'AB'],
  ["tonumber('ffffffffff', 16)", 2 ** 40 - 1],
  ["tonumber('0x') == nil", true],
  ["('abc'):sub(2, 2^53) .. ('abc'):sub(-2^40, 1) .. ('abc'):byte(3, 2^31)", 'bca99'],
  ["('abc'):find('a', 2^31) == nil", true],
  ['table.remove({7, 8}, 2^32 + 1)', 7],
  ['math.randomseed(1798960000123) or math.random(1000000)', 326597],
  ['tostring(math.log10(-1))', 'nan'],
  ['bit.tobit(2.5) .. bit.tobit(3.5) .. bit.tohex(2^40 + 255, -3) .. bit.tohex(1, 0)', '240FF'],
  ['cjson.encode({1e-5, 2^53, 99999999999999})', '[1e-05,9.007199254741e+15,99999999999999]'],
  [`cjson.decode('["a\\nb", 0x10]')[2]`, 16],
  ['math.frexp(1024) and select(2, math.frexp(1/0))', 0],
  ['tostring(cjson.null)', 'userdata: (nil)'],
  ["tonumber(' -NaN') .. tonumber('nan') .. cjson.decode('-nan')", '-nannan-nan'],
  ["('aaba'):find('(a*)b%1$')", 2],
  ["('a\\0a'):find('(a%z)%1') == nil", true],
  ["('a  bb  b'):match('^(.-)( *)b+%2b')", 'a'],
  ["('a   b '):match('^(.-)( *)b%2$')", 'a  '],
  ["('a \\t b'):match('^([a ]-)%s*$') == nil", true],
  ["('a  b  =c'):match('^(.-)%s+=')", 'a  b'],
  ['redis.sha1hex(nil)', sha1Of('')],
])('%s', (expression, expected) => {
  expect(run(`return ${expression}`)).toBe(expected);
});

test.each([
  ['cjson.encode({print = type})', 'Cannot serialise function: type not supported'],
  ["cjson.decode(('['):rep(100000))", 'Found too many nested data structures (1001)'],
  ['bit.band(nil, 1)', "bad argument #1 to 'band' (number expected, got nil)"],
  ["('%d'):format({})", "user_script:1: bad argument #1 to 'format' (number expected, got table)"],
  ['unpack({}, -2^31, 2^31 - 1)', 'too many results to unpack'],
  ["table.insert({}, '-2000000000', 1)", 'this server takes positions from 1'],
  ["('a'):find(('a?'):rep(5000))", 'this server takes at most 1000 quantifiers'],
  ['cjson.encode_sparse_array(true)', 'this server has no cjson.encode_sparse_array'],
])('%s is an error', (expression, message) => {
  expect(run(`return {${expression}}`).text).toContain(message);
});

test('a result is neither cut off nor replaced silently', () => {
  expect(replyOf(run('return {1, type, cjson.null, 2}'))).toEqual([1n, null, null, 2n]);
  expect(replyOf(run('return {double = 1.5}')).message).toContain('cannot return {double=...}');
});

test('a list with a gap has the length that it has in Redis', () => {
  expect(run('ARGV[2] = nil return #ARGV', 'a', 'b', 'c')).toBe(1);
});

test.each([
  "tonumber(('0'):rep(1e6), 16)",
  "('%d' .. ('%%'):rep(5e5)):format(-1)",
  "local text = ('0'):rep(1e6) for i = 1, 30 do tonumber(text) end",
  `local json = '"' .. ('a'):rep(1e6) .. '"' for i = 1, 30 do cjson.decode(json) end`,
  "local text = ('a'):rep(1e6) for i = 1, 30 do pcall(cjson.encode, {text, type}) end",
])('work on a long text counts as steps: %s', (source) => {
  expect(run(source)).toEqual({ kind: 'exceeded', text: TOO_LONG });
  expect(run("return tonumber('ff', 16)")).toBe(255);
});

test.each([
  ["('x' .. (' '):rep(40)):rep(25000)", 41 * 25_000 - 40],
  ["'a' .. (' '):rep(1e6) .. 'b'", 1_000_002],
])('a megabyte with inner spaces can be trimmed: %s', (text, length) => {
  expect(run(`return #(${text}):match('^%s*(.-)%s*$')`)).toBe(length);
});

test('a table can replace as many matches as the manual says', () => {
  expect(run("return #('a'):rep(500000):gsub('.', {a = 'b'})")).toBe(500_000);
});

const LIST = 'abcdefgh,'.repeat(20_000);

test.each([
  ["return #ARGV[1]:match('^%s*(.-)%s*$')", ` ${LIST} `, LIST.length],
  ["return (ARGV[1]:match('(%d+)%-(%d+)%-(%d+)T(%d+):(%d+)'))", `${LIST}2027-01-03T07:20`, '2027'],
  ["return (ARGV[1]:find('a-b-c-d-e', 1, true))", `${LIST}a-b-c-d-e`, LIST.length + 1],
  ["return #ARGV[1]:match('^(.*),(.*),(.*),(.*)$')", LIST, LIST.length - 19],
  ["return ARGV[1]:find('(.*)=(.*)') == nil", LIST, true],
  ["return #ARGV[1]:match('[^/]*$')", `${LIST}/name`, 4],
  ["return #ARGV[1]:gsub('(%w+)%s*,', '%1')", LIST, 160_000],
  ["local n = 0 for _ in ARGV[1]:gmatch('[^,]+') do n = n + 1 end return n", LIST, 20_000],
  [
    "local at, n = 0, -1 repeat at, n = ARGV[1]:find(',', at + 1), n + 1 until not at return n",
    LIST,
    20_000,
  ],
])('on 180 kB: %s', (source, text, expected) => {
  expect(run(source, text)).toBe(expected);
});

test.each([
  ['nested repetitions', "return (','):rep(1000):find('(.*),(.*),(.*);')"],
  ['a caught error', "while true do pcall(string.gfind(text, 'a*a*a*b')) end"],
  ['a plain search', "return text:find(text:sub(1, 100000) .. 'b', 1, true)"],
  ['a long pattern', "return ('b'):find('^' .. text:sub(1, 250000))"],
  ['many small searches', "while true do text:find('%bab') end"],
])('%s cannot block the member, and the next script may search again', (_, source) => {
  const result = run(`local text = ('a'):rep(1000000) ${source}`);
  expect(result).toEqual({ kind: 'exceeded', text: SEARCH_TOO_LONG });
  expect(run("return (('abc'):find('b+'))")).toBe(2);
});

test.each([
  "return ('a'):rep(1000):gsub('.', ('b'):rep(100000))",
  "local t = {('a'):rep(1000)} for i = 1, 60 do t = {t, t} end return cjson.encode(t)",
])('a result that grows outside of Lua is limited too: %s', (source) => {
  expect(run(source)).toEqual({ kind: 'exceeded', text: TOO_LARGE });
});

test('a search goes on after a callback has made the memory grow', async () => {
  const source = `local kept = {}
    return (('a,b,c'):gsub('%a', function(one) kept[one] = ARGV[1] .. one return one:upper() end))`;
  const args = ['x'.repeat(2_500_000)];
  const job = { sha: '', source, keys: [], args, random: () => 1, command: () => null };
  expect((await Lua.load()).run(job)).toEqual({ kind: 'returned', value: 'A,B,C' });
});
