/** Checks that `seedraft backup` saves the one cluster that is meant, and a state that is sound. */
import { type Backup, SeedraftError } from '../../../../client/src/index.ts';
import { readIdentity } from '../../../../replica/src/index.ts';
import {
  askStatus,
  BackupDigest,
  combineAnswers,
  describeWrongDigest,
  STATUS_TIMEOUT_MS,
} from '../../../../server/src/index.ts';
import { commandLine, UsageError } from '../../../../support/src/index.ts';
import { note } from '../output.ts';

const OTHER_DIGEST =
  'warning: this backup does not match the digest of the key-value store. That is expected if your class has a digest of its own; `restore` then needs --ignore-digests.';

type Credentials = Parameters<typeof askStatus>[2];

/** The member that answers first makes the backup, and one that began again empty may be first. */
export async function assertOneCluster(
  endpoints: readonly string[],
  credentials: Credentials,
): Promise<void> {
  if (endpoints.length < 2) return;
  const answerOf = async (address: string) => {
    try {
      return [{ address, status: await askStatus(address, '', credentials, STATUS_TIMEOUT_MS) }];
    } catch (error) {
      if (error instanceof SeedraftError) return [];
      throw error;
    }
  };
  const answers = (await Promise.all(endpoints.map(answerOf))).flat();
  const strangers = answers.length < 2 ? [] : combineAnswers(answers).strangers;
  if (strangers.length === 0) return;
  throw new UsageError(
    `WRONG_CLUSTER: ${strangers.join(', ')} and the other endpoints belong to different clusters, so no backup was written. \`${commandLine('status', '--endpoints', endpoints.join())}\` shows them. Give only the endpoints of the cluster that you mean.`,
  );
}

/** Why the state of a backup is corrupt or disputed. */
export class UnsoundState extends Error {
  readonly code: string;
  constructor(code: string, cause: string) {
    super(cause);
    this.code = code;
  }
}

/** Passes the chunks on, and calls `onUnsound` after the last one, before the backup is complete. */
export async function* checkedChunks(
  { chunks, about, address }: Backup,
  credentials: Credentials,
  timeout: number,
  onUnsound: (finding: UnsoundState) => void,
): AsyncGenerator<Uint8Array, void> {
  // A repair may end while the old state is read, and reading it may reveal that it is corrupt.
  const findings = [await verdictAt(address, about, credentials, timeout)];
  const digest = new BackupDigest();
  for await (const chunk of chunks) {
    digest.take(chunk);
    yield chunk;
  }
  if (digest.end(about.stateDigest) === 'wrong') {
    // A class may write the snapshots of the key-value store, and have a digest of its own.
    if (readIdentity(about.machineIdentity)?.kind === 'class') note(OTHER_DIGEST);
    else findings.unshift(new UnsoundState('STATE_CORRUPT', describeWrongDigest('this backup')));
  }
  const finding = findings.find(Boolean) ?? (await verdictAt(address, about, credentials, timeout));
  if (finding) onUnsound(finding);
}

async function verdictAt(
  address: string,
  { clusterId, member }: Backup['about'],
  credentials: Credentials,
  timeout: number,
): Promise<UnsoundState | null> {
  const { id, problems } = await askStatus(address, clusterId, credentials, timeout);
  if (id === member && problems.some(({ code }) => code === 'STATE_CORRUPT'))
    return new UnsoundState('STATE_CORRUPT', `the rows of member ${member} fail their check`);
  // Behind a load balancer another member may answer, which knows of a dispute too.
  if (problems.some(({ code, subject }) => code === 'STATE_DIVERGED' && subject === `${member}`))
    return new UnsoundState('STATE_DIVERGED', `no majority has the state of member ${member}`);
  return null;
}
