/** Describes a failure of an object store, with a remedy. Messages never contain credentials. */
import { missingSdk } from './sdk.ts';

export type S3FailureCode =
  | 'S3_UNREACHABLE'
  | 'S3_DENIED'
  | 'S3_NO_BUCKET'
  | 'S3_NO_OBJECT'
  /** The object is in a storage class from which it must be restored before it can be read. */
  | 'S3_COLD'
  | 'S3_MISCONFIGURED'
  | 'S3_FAILED'
  /** The object is not a complete backup. */
  | 'NOT_A_BACKUP'
  | 'FORMAT_NEWER'
  | 'BACKUP_DAMAGED'
  /** Ended by the signal. */
  | 'ABORTED';

export class S3Failure extends Error {
  readonly code: S3FailureCode;

  constructor(code: S3FailureCode, message: string) {
    super(message);
    this.name = 'S3Failure';
    this.code = code;
  }
}

const UNREACHABLE =
  /^(ECONN|ENOTFOUND|EAI_AGAIN|EHOST|ENET|EPIPE|ETIMEDOUT|TimeoutError|CERT|.*CERT|ERR_TLS|ERR_SSL)/;
const DENIED =
  /^(AccessDenied|InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|InvalidToken|AllAccessDisabled|Forbidden|AccountProblem|RequestTimeTooSkewed|403)/;

interface SdkError {
  readonly name?: string;
  readonly code?: unknown;
  readonly Code?: unknown;
  readonly message?: string;
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/** Converts an error of the SDK. `what` is the object or bucket, and `where` the endpoint. */
export function s3Failure(thrown: unknown, what: string, where: string): S3Failure {
  if (thrown instanceof S3Failure) return thrown;
  const error = thrown as SdkError;
  const status = error.$metadata?.httpStatusCode;
  const names = [error.name, error.code, error.Code, status].map(String);
  const is = (pattern: RegExp): boolean => names.some((name) => pattern.test(name));
  const detail = `${error.name ?? 'Error'}: ${error.message ?? String(thrown)}`;

  if (is(/^AbortError$/)) return new S3Failure('ABORTED', 'it was interrupted');
  if (is(/^ERR_MODULE_NOT_FOUND$/)) return new S3Failure('S3_MISCONFIGURED', missingSdk());
  if (is(/^CredentialsProviderError$/)) {
    const message = `there are no credentials for ${where}: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, AWS_PROFILE, or a role (${error.message})`;
    return new S3Failure('S3_MISCONFIGURED', message);
  }
  if (/region is missing/i.test(detail)) {
    return new S3Failure('S3_MISCONFIGURED', 'no region is known: set AWS_REGION');
  }
  if (is(/^NoSuchBucket$/)) {
    return new S3Failure(
      'S3_NO_BUCKET',
      `${where} has no such bucket (${what}): check its name, or create it`,
    );
  }
  if (is(/^(NoSuchKey|NotFound|404)$/)) {
    return new S3Failure('S3_NO_OBJECT', `there is no ${what} at ${where}`);
  }
  // S3 answers this with 403, which would otherwise blame the credentials.
  if (is(/^InvalidObjectState$/)) {
    const message = `${what} is in cold storage at ${where}, and cannot be read: restore it there first, as with aws s3api restore-object, and keep lifecycle rules from moving backups that you still need`;
    return new S3Failure('S3_COLD', message);
  }
  if (is(DENIED)) {
    const message = `${where} denies these credentials access to ${what} (${detail}): they need to list, get, put and delete there`;
    return new S3Failure('S3_DENIED', message);
  }
  if (is(UNREACHABLE)) {
    return new S3Failure('S3_UNREACHABLE', `${where} cannot be reached (${detail}): try again`);
  }
  return new S3Failure('S3_FAILED', `${where} refused ${what} (${detail})`);
}
