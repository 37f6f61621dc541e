/** Members as processes of `serve --archive`, with an object store and an operator's terminal. */
import { connect } from 'seedraft/client';
import { onTestFinished } from 'vitest';
import { startStore, terminal } from '../../seedraft/cli/commands/terminal.ts';
import { planMembers } from '../../tools/members/cluster.ts';
import { freeAddress, isReady, serve, statusAt } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';

export const PREFIX = 's3://bucket/team/';
/** The source of a schema that takes any input. */
export const ANY = `{ '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } }`;

export async function deployment(size, flags = '') {
  const { store } = await startStore();
  store.pageKeys = 50;
  store.listQuirk = 'by folder';
  const members = await planMembers(size);
  for (const member of members) member.http = await freeAddress();
  const list = members.map((one) => `${one.id}=${one.peerAddress}/${one.clientAddress}`).join();
  const endpoints = members.map(({ clientAddress }) => clientAddress);
  const user = terminal({ env: { ...store.environment, SEEDRAFT_ENDPOINTS: endpoints.join() } });
  const logs = () => members.map(({ process }) => process?.output).join('\n');

  /** A member keeps its `line` for a restart. */
  async function start(member, line = member.line, env = {}, isUp = isReady) {
    member.line = line;
    const args = `--peer-listen ${member.peerAddress} --client-listen ${member.clientAddress} --http-listen ${member.http} --backup ${PREFIX} ${flags} ${line}`;
    const defaults = { SEEDRAFT_ARCHIVE: '1h', SEEDRAFT_ARCHIVE_EVERY: '200ms' };
    const started = serve(args.trim().split(/\s+/), user.file('.'), {
      ...store.environment,
      ...defaults,
      ...env,
    });
    onTestFinished(() => started.end('SIGKILL'));
    member.process = started;
    // A member prints nothing while it loads, and each refused request costs CPU time.
    await started.said(/(?=\S)/);
    await until(
      'a ready member',
      () => {
        if (!started.isRunning) throw new Error(started.output);
        return isUp(member.http);
      },
      logs,
    );
  }

  const leader = () =>
    until(
      'a leader',
      async () => {
        for (const member of members) {
          const status = await statusAt(member.http);
          if (status?.role === 'leader') return { member, status };
        }
      },
      logs,
    );

  const backupsOf = (history) =>
    [...store.objects]
      .filter(([, { metadata }]) => metadata['seedraft-history'] === history)
      .map(([path]) => `s3://${path}`);

  /** Waits until the archive has a backup and all entries, and returns the leader's status. */
  const archived = () =>
    until(
      'the archive',
      async () => {
        const { status } = await leader();
        const { archive, history, appliedIndex, lastIndex, backupSchedule } = status;
        const isComplete =
          archive?.mayWrite && archive.pendingEntries === 0 && appliedIndex === lastIndex;
        const isRestorable = backupSchedule?.restorable?.obstacle === null;
        return isComplete && isRestorable && history && backupsOf(history.id).length > 0 && status;
      },
      logs,
    );

  async function bootstrap(line = '') {
    await Promise.all(
      members.map((one) =>
        start(
          one,
          `--bootstrap --cluster shop --id ${one.id} --members ${list} --data n${one.id} ${line}`,
        ),
      ),
    );
    return archived();
  }

  /** The session is long, so that no keep-alive entry follows the state that a test has noted. */
  async function client(options = {}) {
    const opened = await connect({
      endpoints,
      timeouts: { call: 100_000, session: 3_600_000 },
      ...options,
    });
    onTestFinished(() => opened.close());
    return opened;
  }

  const lines = async (line) =>
    (await user.text(line))
      .split('\n')
      .filter(Boolean)
      .map((one) => JSON.parse(one));
  const segments = () =>
    [...store.objects.keys()].filter((path) => /\.(segment|after-gap)$/.test(path)).sort();
  return {
    ...user,
    refuses: (line, ...expected) => user.refuses(line.replace(' --json', ''), ...expected),
    store,
    members,
    list,
    start,
    leader,
    archived,
    backupsOf,
    bootstrap,
    client,
    lines,
    segments,
  };
}

/** Returns a time that lies strictly between all that came before and all that follows. */
export async function moment() {
  const date = Date.now() + 2;
  await until('the clock', () => Date.now() > date + 2);
  return new Date(date).toISOString();
}
