/**
 * Runs abstract-level's own test suite on classic-level, with a minimal stand-in for its test
 * runner, `tape`.
 */
const { isDeepStrictEqual } = require('node:util');
const { ClassicLevel } = require('classic-level');
const suite = require(
  require.resolve('abstract-level/test', { paths: [require.resolve('classic-level')] }),
);

const counts = { passed: 0, failed: 0 };

function threw(run) {
  try {
    run();
    return null;
  } catch (error) {
    return error;
  }
}

async function runTest(name, body) {
  const subtests = [];
  let [planned, made] = [null, 0];
  let end;
  const ended = new Promise((resolve) => {
    end = resolve;
  });
  const check = (holds, what = '') => {
    counts[holds ? 'passed' : 'failed'] += 1;
    if (!holds) console.log(`not ok: ${name}: ${what}`);
    made += 1;
    if (made === planned) end();
  };

  const same = (a, b, what) => check(isDeepStrictEqual(a, b), what);
  const is = (a, b, what) => check(Object.is(a, b), what);
  const notOk = (value, what) => check(!value, what);
  const result = body({
    ...{
      same,
      deepEqual: same,
      is,
      equal: is,
      equals: is,
      notOk,
      error: notOk,
      ifError: notOk,
      ok: check,
    },
    isNot: (a, b, what) => check(!Object.is(a, b), what),
    pass: () => check(true),
    fail: (what) => check(false, what),
    doesNotThrow: (run, what) => check(threw(run) === null, what),
    throws(run, expected) {
      const error = threw(run);
      check(error && (expected instanceof RegExp ? expected.test(error) : true), 'throws');
    },
    test: (...subtest) => subtests.push(subtest),
    plan(count) {
      planned = count;
    },
    end: (error) => end(error && check(false, error)),
  });

  await (result ?? (subtests.length > 0 && planned === null ? null : ended));
  if (planned !== null && made + subtests.length < planned) await ended;
  for (const subtest of subtests) await runTest(...subtest);
}

const tests = [];
let databases = 0;
suite({
  test: Object.assign((...test) => tests.push(test), { skip() {} }),
  factory(options) {
    databases += 1;
    return new ClassicLevel(`./data/${databases}`, options);
  },
});

async function main() {
  for (const test of tests) await runTest(...test);
  console.log(`${counts.passed} passed, ${counts.failed} failed`);
}
void main();
