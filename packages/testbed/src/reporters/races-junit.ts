/**
 * Reports a search for races as JUnit XML: a failed test for each finding, and one for the rest.
 */
import { stripVTControlCharacters } from 'node:util';
import type { RunResult } from '../../../../sim/src/index.ts';
import type { Untested } from '../campaign/untested.ts';
import type { SavedRace } from '../programs/saved-races.ts';
import { raceText } from './races.ts';
import { XmlElement } from './xml.ts';

/** `untested` holds the steps that could not be tried, and have no waiver. */
export function racesXml(
  { verdict, rule, sentence, reason, races }: RunResult,
  saved: readonly SavedRace[],
  untested: readonly Untested[],
): string {
  const { notTried = [], orders = 0 } = races ?? {};
  const hasEndedEarly = verdict !== 'pass' && rule !== 'RACE';
  const root = new XmlElement('testsuites', { name: 'seedraft' });
  const suite = root.add('testsuite', {
    name: 'races',
    tests: 1 + saved.length + untested.length + notTried.length,
    failures: saved.length + untested.length + Number(hasEndedEarly),
    errors: 0,
    skipped: notTried.length,
  });
  const test = (name: string): XmlElement =>
    suite.add('testcase', { classname: 'seedraft.races', name });

  const whole = test(`${orders} orders of statements`);
  if (hasEndedEarly) whole.add('failure', { type: rule ?? verdict, message: sentence ?? reason });
  for (const { finding, replay } of saved) {
    const text = `${stripVTControlCharacters(raceText(finding))}\nReplay it:  ${replay}`;
    test(`${finding.name}, ${finding.race.kind}`).add(
      'failure',
      { type: 'RACE', message: finding.headline },
      text,
    );
  }
  for (const { name, sentence: message } of untested)
    test(`${name}, untested`).add('failure', { type: 'untested', message });
  for (const { name, kind, reason: message } of notTried)
    test(`${name}, ${kind}`).add('skipped', { message });
  return root.toDocument();
}
