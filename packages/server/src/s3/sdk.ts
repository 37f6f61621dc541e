/**
 * Loads the AWS SDK, an optional peer dependency, when a bucket is first used. Endpoint, region and
 * credentials come from the usual places of the SDK; credentials are never taken from a flag.
 */
import type { S3Client, S3ClientConfig } from '@aws-sdk/client-s3';
import { packageManager, UsageError } from '../../../support/src/index.ts';
import { HttpHandler, type SdkRequest } from './http.ts';

export type Sdk = typeof import('@aws-sdk/client-s3');

export function missingSdk(): string {
  const { name } = packageManager();
  const adds = name === 'npm' ? 'npm install' : `${name} add`;
  return `backups in S3 need a package that is not installed: ${adds} @aws-sdk/client-s3`;
}

/** Imports the SDK. Throws UsageError if it is not installed. */
export async function loadSdk(): Promise<Sdk> {
  try {
    return await import('@aws-sdk/client-s3');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw new UsageError(missingSdk());
  }
}

/** A client with its endpoint. */
export interface S3Connection {
  readonly sdk: Sdk;
  readonly client: S3Client;
  readonly handler: HttpHandler;
  readonly isAws: boolean;
  /** The operations that are under way. */
  readonly transfers: Set<{ end(): void }>;
  hasAnswered: boolean;
  /** The endpoint, as messages name it. */
  readonly where: string;
}

/** Returns an error message, or null if the URL is valid. */
export function validateEndpoint(url: string): string | null {
  const parsed = /^https?:\/\/[^/]/i.test(url) && URL.canParse(url) ? new URL(url) : null;
  if (parsed === null)
    return 'give a URL, such as https://s3.example.org or http://127.0.0.1:9000.';
  if (parsed.username === '' && parsed.password === '') return null;
  return 'credentials do not belong in the URL: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.';
}

const AWS_HOST = /(^|\.)amazonaws\.com(\.cn)?$/;

type RequestHandler = NonNullable<S3ClientConfig['requestHandler']>;

/** Creates a client, or throws UsageError. Unless empty, `given` overrides the SDK's endpoint. */
export async function openClient(sdk: Sdk, given: string): Promise<S3Connection> {
  const problem = given === '' ? null : validateEndpoint(given);
  if (problem !== null) throw new UsageError(`--s3-endpoint: ${problem}`);

  const endpoint = given === '' ? {} : { endpoint: given };
  const known = await regionOf(sdk);
  const url = await resolvedEndpoint(sdk, { ...endpoint, region: known ?? ANY_REGION });
  const isAws = AWS_HOST.test(url.hostname);
  const region = known ?? (isAws ? undefined : ANY_REGION);

  const handler = new HttpHandler();
  const client = new sdk.S3Client({
    ...endpoint,
    ...(region !== undefined && { region }),
    // Only AWS supports bucket names in host names everywhere.
    forcePathStyle: !isAws,
    // Other stores do not support trailing checksums; S3Bucket sends one as a header.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    // Turn the SDK's retries off, whatever the AWS settings say, since `Transfer` does the
    // retrying.
    maxAttempts: 1,
    retryMode: 'standard',
    requestHandler: handler as unknown as RequestHandler,
  });
  const where = isAws && url.protocol === 'https:' ? 'AWS S3' : url.origin;
  return { sdk, client, handler, isAws, where, transfers: new Set(), hasAnswered: false };
}

/** Used for signatures if no region is set; most other stores accept it. */
const ANY_REGION = 'us-east-1';

/**
 * The configured region, if any. The SDK reads all the usual sources except AWS_DEFAULT_REGION,
 * which the AWS CLI reads.
 */
async function regionOf(sdk: Sdk): Promise<string | undefined> {
  const { AWS_REGION, AWS_DEFAULT_REGION } = process.env;
  if (!AWS_REGION && AWS_DEFAULT_REGION) return AWS_DEFAULT_REGION;
  const client = new sdk.S3Client({});
  try {
    return await client.config.region();
  } catch {
    return undefined;
  } finally {
    client.destroy();
  }
}

/**
 * The SDK reveals its endpoint only in a request, so one is created that never leaves the process.
 */
async function resolvedEndpoint(sdk: Sdk, settings: S3ClientConfig): Promise<URL> {
  const found: URL[] = [];
  const handle = async ({ protocol, hostname, port }: SdkRequest): Promise<never> => {
    found.push(new URL(`${protocol}//${hostname}${port === undefined ? '' : `:${port}`}`));
    throw new Error('the request is not sent');
  };
  const client = new sdk.S3Client({
    ...settings,
    credentials: { accessKeyId: 'none', secretAccessKey: 'none' },
    maxAttempts: 1,
    requestHandler: { handle } as unknown as RequestHandler,
  });
  try {
    await client.send(new sdk.ListBucketsCommand({}));
  } catch (error) {
    if (found.length > 0) return found[0]!;
    const { message } = error as Error;
    throw new UsageError(`AWS's settings (environment or profile) name no usable S3: ${message}`);
  } finally {
    client.destroy();
  }
  throw new Error('invariant broken: the SDK made no request');
}
