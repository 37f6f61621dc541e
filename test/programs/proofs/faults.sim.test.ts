/**
 * Proves that every fault strikes programs, clusters and servers, or is refused there. A client
 * sees its effect, and does not see it in the same run without the fault. A fault without
 * such a proof must at least strike.
 */

import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FAULTS } from '../../../sim/src/faults/index.ts';
import {
  defineScenario,
  Randomness,
  run,
  scenarioToPlan,
  subjectOf,
  unmet,
} from '../../../sim/src/index.ts';
import { printWith } from '../../../sim/src/scenario/print.ts';
import { simulate } from '../../tools/struck.ts';
import { TempProject } from '../../tools/temp-project.ts';
import { configOf, isSkipped, KINDS } from './kinds.ts';

const slowest = (samples) => Math.max(...samples.map(({ took }) => took));
const fails = (samples, cause) => samples.some(({ error }) => cause.test(error ?? ''));
const works = (samples) => slowest(samples) < 50 && !fails(samples, /./);
const last = (samples) => samples.at(-1).value;

const stops = ({ ping }) => slowest(ping) > 350;
const dies = ({ ping, connect }) =>
  fails(ping, /ECONNRESET|closed|EPIPE|timeout/) && fails(connect, /ECONNREFUSED|timeout/);
const writesWait = ({ ping, write }) => works(ping) && slowest(write) > 140;
const diskFails = (seen) => fails(seen.write, /EIO/) || dies(seen);

/** Every machine, since a cluster hides the failure of one disk, and has the time of its leader. */
const EACH = 'each';
/**
 * A fault's parameters, what the client then sees, and whether the fault must be repeated to hit a
 * connection of the client.
 */
const PROOFS = {
  network: [{ latency: '100ms' }, ({ ping }) => slowest(ping) >= 200],
  clog: [{ from: 'all', to: 'all' }, writesWait],
  swizzle: [{ fraction: '100%', spread: '1ms' }, writesWait],
  hold: [{ target: 'db-1' }, writesWait],
  'late-messages': [{ target: 'db-1', length: '100%' }, writesWait],
  partition: [{ around: 'db-1' }, writesWait],
  'clients-cut': [{ target: 'db-1' }, stops],
  'connection-reset': [
    { target: 'db-1' },
    (seen) => Object.values(seen).some((samples) => fails(samples, /ECONNRESET/)),
    true,
  ],
  'connection-drop': [
    { target: 'db-1' },
    (seen) => works(seen.connect) && !works([...seen.ping, ...seen.ahead]),
    true,
  ],
  'traffic-cut': [
    { target: 'db-1', message: 'response' },
    (seen) => Object.values(seen).some((samples) => fails(samples, /ECONNRESET/)),
    true,
  ],
  'dns-slow': [{ delay: '300ms' }, ({ ping, connect }) => works(ping) && slowest(connect) >= 300],
  'dns-failure': [{}, ({ ping, connect }) => works(ping) && fails(connect, /EAI_AGAIN/)],
  crash: [{ target: 'db-1', disk: 'kept' }, ({ connect }) => fails(connect, /ECONNREFUSED/)],
  'crash-all': [{ disk: 'dropped', restart: '1s' }, dies],
  'crash-in-write': [{ target: 'db-1', disk: 'kept' }, dies],
  own: [{ name: 'SIGTERM', target: 'db-1' }, ({ ping }) => fails(ping, /closed|ECONNRESET|EPIPE/)],
  pause: [{ target: 'db-1' }, stops],
  hang: [{ target: 'db-1' }, stops],
  slow: [{ target: 'db-1', delay: '30ms' }, ({ ping }) => slowest(ping) > 50],
  'clock-drift': [{ target: EACH, drift: '50%' }, ({ ahead }) => last(ahead) > 120],
  'clock-step': [{ target: EACH, by: '400ms' }, ({ ahead }) => last(ahead) > 300],
  'clock-freeze': [{ target: EACH }, ({ ahead }) => ahead.some(({ value }) => value < -200)],
  'wall-clock-step': [
    { target: 'db-1', by: '1h' },
    ({ date, ahead }) => (date ?? ahead).some(({ value }) => value > 60_000),
  ],
  'disk-stall': [{ target: EACH, stall: '400ms' }, ({ write }) => slowest(write) > 250],
  'disk-slow': [{ target: EACH, factor: 200 }, ({ write }) => slowest(write) > 100],
  'disk-full': [
    { target: EACH },
    ({ write }) => fails(write, /ENOSPC|full|space/i) || slowest(write) > 350,
  ],
  'disk-error': [{ target: 'db-1', operation: 'write' }, diskFails],
  'fsync-failure': [{ target: 'db-1' }, diskFails],
  'client-storm': [{ rate: 10 }, ({ iterations }) => last(iterations) - iterations[0].value > 60],
  wipe: [{ target: 'db-1', rejoin: '1s' }, dies],
  'commit-cut': [{}, ({ ping, write }) => works(ping) && fails(write, /ECONNRESET/)],
  failover: [{ lag: '1ms', restart: '1s' }, dies],
};

const OF_DATABASES = ['commit-cut', 'failover'];
const REFUSED = {
  programs: [...OF_DATABASES, 'wipe'],
  cluster: OF_DATABASES,
  servers: ['crash-in-write', 'disk-full', 'disk-error', 'fsync-failure', 'wipe'],
};

describe.each(Object.keys(KINDS))('in a run of %s', (kind) => {
  if (isSkipped(kind)) return test.skip('needs Redis');
  const { db, machines, readyAt } = KINDS[kind];
  const project = new TempProject('test/programs/proofs');
  afterAll(() => project.remove());

  const play = (faults, length = 1400) => {
    const workload = { for: `${readyAt + length}ms`, clients: 1, rate: 40 };
    return simulate(config, { name: 'proof', workload, faults, liveness: false }, 1);
  };
  const watch = (faults) => {
    const { verdict, sentence, reason, history } = play(faults);
    expect(verdict, sentence ?? reason).toBe('pass');
    return history[0].output;
  };
  const faultsOf = ({ name, window }, parameters, isRepeated = false) => {
    const one = (more) => ({
      at: `${readyAt - 50}ms`,
      [name]: { ...parameters, ...more },
      ...(window && { for: '500ms' }),
    });
    return parameters.target === EACH
      ? Array.from({ length: machines }, (_, at) => one({ target: `db-${at + 1}` }))
      : Array.from({ length: isRepeated ? machines ** 2 - 1 : 1 }, one);
  };

  let config;
  let calm;
  beforeAll(async () => {
    const constants = `export const KIND = '${kind}', FAULT_AT = ${readyAt};`;
    writeFileSync(path.join(project.path, 'kind.js'), constants);
    config = await configOf(project, `db: ${db}`);
    calm = watch([]);
  });

  const isProven = ({ name }) => name in PROOFS && !REFUSED[kind].includes(name);

  test.each(FAULTS.filter(isProven))('$name is seen', (fault) => {
    const [parameters, isSeen, isRepeated] = PROOFS[fault.name];
    const seen = watch(faultsOf(fault, parameters, isRepeated));
    expect(seen).toSatisfy(isSeen);
    expect(calm).not.toSatisfy(isSeen);
  });

  test('every other fault that programs offer strikes', () => {
    const { offer } = subjectOf(config.system);
    const draw = new Randomness([1, 2, 3, 4]).draw('proof', 0);
    const unproven = FAULTS.filter(({ name }) => !(name in PROOFS) && name !== 'crash-again');
    for (const fault of unproven.filter((one) => !unmet(offer, one))) {
      const parameters = printWith(fault.schema, fault.draw(draw));
      expect(play(faultsOf(fault, parameters)).strikes).toHaveProperty([fault.name]);
    }
  });

  test('a low bandwidth makes pings slower', () => {
    const network = FAULTS.find(({ name }) => name === 'network');
    const { ping } = watch(faultsOf(network, { bandwidth: '1kbit/s' }));
    expect(slowest(ping)).toBeGreaterThan(Math.max(80, slowest(calm.ping)));
  });

  test('crash-again strikes only a host that has restarted', () => {
    // `crash-again` waits for a write after the restart. The client does not reconnect, so the
    // first crash must come before it connects.
    const at = `${kind === 'programs' ? 0 : readyAt - 50}ms`;
    const again = { at, 'crash-again': 'db-1', after: '1ms', disk: 'kept' };
    const first = { at, crash: 'db-1', disk: 'kept', restart: '1ms' };
    expect(play([first, again], 3000).faults['crash-again']).toBe(1);
    expect(() => play([again])).toThrow('crash-again');
  });

  test('every other fault is refused', () => {
    const planOf = (faults) =>
      scenarioToPlan(defineScenario({ name: 'refused', faults }), '1', subjectOf(config.system));
    const refusalOf = (fault, parameters) => {
      const faults = [{ id: 1, at: 0, duration: 0, fault, parameters }];
      const { verdict, reason } = run({ ...planOf([]), faults }, { own: config.system });
      return `${verdict}: ${reason}`;
    };
    const { offer } = subjectOf(config.system);
    const refused = [
      ...FAULTS.filter((one) => unmet(offer, one) || REFUSED[kind].includes(one.name)).map(
        ({ name }) => [name, { target: 'n1' }],
      ),
      ['crash', { when: 'elected' }],
      ['disk-error', { operation: 'read' }],
      ['partition', { types: ['AppendEntries'] }],
    ];
    for (const [name, parameters] of refused)
      expect(refusalOf(name, parameters)).toMatch(`mistake: the fault ${name} `);
  });
});
