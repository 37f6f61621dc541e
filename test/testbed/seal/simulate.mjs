// Simulates each subject with each way, and prints how the runs have ended.
import { simulate } from 'seedraft';
import { caught, once, SUBJECTS } from './subjects.mjs';
import { AMBIENT, harmless, LATE, OUTSIDE } from './ways.mjs';

const scenario = { name: 'short', workload: { clients: 1, rate: 10, for: '500ms' } };

function ending(subject, use) {
  const { verdict, sentence, reason } = simulate(subject(use), scenario, 1);
  return sentence ?? reason ?? verdict;
}

function returned(subject, use) {
  const values = new Set();
  const noting = () => {
    const value = use();
    values.add(value);
    return value;
  };
  const end = ending(subject, noting);
  return end === 'pass' ? [...values] : end;
}

const map = (all, convert) =>
  Object.fromEntries(Object.entries(all).map(([name, one]) => [name, convert(one)]));

const late = new Set();
process.on('unhandledRejection', ({ called }) => late.add(called));
process.on('uncaughtException', ({ called }) => late.add(called));

const results = map(SUBJECTS, (subject) => ({
  outside: map(OUTSIDE, (way) => ending(subject, caught(way))),
  late: map(LATE, (way) => ending(subject, once(way))),
  ambient: map(AMBIENT, (way) => returned(subject, way)),
  again: subject === SUBJECTS.tables && map(AMBIENT, (way) => returned(subject, way)),
  caught: ending(
    subject,
    caught(() => Date.now()),
  ),
  harmless: returned(subject, once(harmless)),
}));
process.on('exit', () => console.log(JSON.stringify({ ...results, late: [...late] })));
