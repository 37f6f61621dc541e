/**
 * `node life-main.js OPTIONS [rows]`: runs life.ts in a separate process that can be killed. Prints
 * a line of JSON for each acknowledgement.
 */
import { writeSync } from 'node:fs';
import { type Acknowledged, type LifeOptions, live } from './life.ts';
import { liveOnRows } from './rows-life.ts';

const options = JSON.parse(process.argv[2] ?? '{}') as LifeOptions;
// Written synchronously: everything printed was acknowledged, and nearly everything acknowledged is
// printed.
const onAcknowledged = (acked: Acknowledged): void =>
  void writeSync(1, `${JSON.stringify(acked)}\n`);
if (process.argv[3] === 'rows') await liveOnRows(options.directory, options.until, onAcknowledged);
else await live(options, onAcknowledged);
