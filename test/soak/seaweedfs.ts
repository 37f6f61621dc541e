/** Runs SeaweedFS on loopback, with one bucket and the credentials of the tests' own store. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { freePorts } from '../node/free-ports.ts';
import { CREDENTIALS } from '../server/s3-server.ts';
import { until } from '../tools/until.ts';

const SERVICES = ['s3', 'master', 'volume', 'filer'];
const MISSING =
  'weed is not in PATH: run micromamba create --prefix FOLDER --channel conda-forge seaweedfs, and add FOLDER/bin';

export async function startSeaweedFs(folder: string, bucket: string) {
  mkdirSync(folder);
  const { accessKeyId: accessKey, secretAccessKey: secretKey } = CREDENTIALS;
  const identity = { name: 'soak', credentials: [{ accessKey, secretKey }], actions: ['Admin'] };
  writeFileSync(path.join(folder, 's3.json'), JSON.stringify({ identities: [identity] }));
  const port = await freePorts(2 * SERVICES.length);
  const flags = [
    '-dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false',
    '-s3 -s3.config=s3.json -s3.port.iceberg=0 -s3.localSocket=s3.sock -filer.localSocket=filer.sock',
    '-master.volumeSizeLimitMB=256 -volume.max=32 -master.electionTimeout=1s',
    ...SERVICES.map(
      (name, at) => `-${name}.port=${port + 2 * at} -${name}.port.grpc=${port + 2 * at + 1}`,
    ),
  ].flatMap((line) => line.split(' '));
  const log = path.join(folder, 'log');
  const output = openSync(log, 'w');
  const weed = spawn('weed', ['server', ...flags], {
    cwd: folder,
    stdio: ['ignore', output, output],
  });
  await once(weed, 'spawn').catch(() => Promise.reject(new Error(MISSING)));
  const stop = (): void => void weed.kill('SIGKILL');
  process.once('exit', stop);

  const endpoint = `http://127.0.0.1:${port}`;
  const client = new S3Client({ endpoint, forcePathStyle: true });
  await until(
    'SeaweedFS has made the bucket',
    () => client.send(new CreateBucketCommand({ Bucket: bucket })).catch(() => null),
    () => readFileSync(log, 'utf8').slice(-2000),
  );
  client.destroy();
  return { endpoint, stop };
}
