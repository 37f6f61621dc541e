/**
 * Proves: every file in transcripts/ produces the output that it records. SEEDRAFT_REWRITE=1
 * records the actual output instead. Review the diff before committing it, since each line is a
 * claim about Raft.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { runTranscript } from './transcript.ts';

const folder = new URL('./transcripts/', import.meta.url);

it.each(readdirSync(folder))('%s', (name) => {
  const file = new URL(name, folder);
  const transcript = readFileSync(file, 'utf8');
  const actual = runTranscript(transcript);
  if (process.env.SEEDRAFT_REWRITE === '1') writeFileSync(file, actual);
  else expect(actual).toBe(transcript);
});

it('the output of a transcript is computed, not copied', () => {
  const transcript = readFileSync(new URL('01-first-election.txt', folder), 'utf8');
  expect(runTranscript(transcript.replaceAll('term=1', 'term=2'))).toBe(transcript);
  expect(runTranscript(transcript.replace('> n1 tick', '> n1 tick 149'))).not.toBe(transcript);
});
