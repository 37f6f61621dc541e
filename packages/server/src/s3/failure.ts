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

const BROKEN_CONNECTION =
  /^(ECONN|ENOTFOUND|EAI_AGAIN|DNS_TIMEOUT|EHOST|ENET|EPIPE|ETIMEDOUT|EADDRNOTAVAIL|HPE_|TimeoutError|.*BAD_RECORD_MAC)/;
const BAD_TLS = /^(.*CERT|UNABLE_TO_VERIFY|ERR_TLS|ERR_SSL|EPROTO$)/;
const DENIED =
  /^(AccessDenied|InvalidAccessKeyId|SignatureDoesNotMatch|ExpiredToken|InvalidToken|AllAccessDisabled|Forbidden|AccountProblem|RequestTimeTooSkewed|ObjectLocked|RetentionPolicy|403)/;
const WRONG_REGION = /^(PermanentRedirect|AuthorizationHeaderMalformed|301)$/;
/** Errors that are never retried, even if the response has the status 200 or 5xx. */
const REFUSED = /^(NoSuch|InvalidObjectState|InvalidPart|EntityToo|NotImplemented|501$)/;
/** Errors that are retried. A wrong digest is among them, since it means damage in transit. */
const PASSING =
  /^(5\d\d|408|429|SlowDown|Throttl.*|RequestTimeout|OperationAborted|IncompleteBody|BadDigest|XAmzContentSHA256Mismatch|GarbledAnswer)$/;

interface SdkError {
  readonly name?: string;
  readonly code?: unknown;
  readonly Code?: unknown;
  readonly message?: string;
  readonly $metadata?: { readonly clockSkewCorrected?: boolean };
}

function matcherOf(thrown: unknown, status?: number): (pattern: RegExp) => boolean {
  const { name, code, Code } = thrown as SdkError;
  const names = [name, code, Code, status].map(String);
  return (pattern) => names.some((one) => pattern.test(one));
}

/** Whether the same request may succeed later. `status` is that of the answer, if there was one. */
export function isTransient(thrown: unknown, status: number | undefined): boolean {
  if (thrown instanceof S3Failure) return false;
  // The SDK has corrected for clock skew, so a retry will have a valid signature.
  if ((thrown as SdkError).$metadata?.clockSkewCorrected) return true;
  const is = matcherOf(thrown, status);
  if (is(DENIED) || is(REFUSED)) return false;
  // An error despite a 2xx status means that the body was unreadable, so a retry may help.
  return is(BROKEN_CONNECTION) || is(PASSING) || is(/^2\d\d$/);
}

/** Whether the error says that there is no server at the endpoint. */
export function isAbsent(thrown: unknown): boolean {
  return matcherOf(thrown)(/^(ECONNREFUSED|ENOTFOUND)$/);
}

/** Converts an error of the SDK. `what` is the object or bucket, and `where` the endpoint. */
export function s3Failure(
  thrown: unknown,
  what: string,
  where: string,
  status: number | undefined,
): S3Failure {
  if (thrown instanceof S3Failure) return thrown;
  const error = thrown as SdkError;
  const is = matcherOf(thrown, status);
  // If the error page is not XML, the SDK reports only a parse error, so show the HTTP status.
  const isUnnamed = status !== undefined && status >= 300 && error.Code === undefined;
  const detail = isUnnamed
    ? `HTTP status ${status}`
    : `${error.name ?? 'Error'}: ${error.message || String(error.code ?? thrown)}`;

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
  if (is(/^(NoSuchKey|NotFound|404)$/) && !is(/^NoSuchUpload$/)) {
    return new S3Failure('S3_NO_OBJECT', `there is no ${what} at ${where}`);
  }
  // Check for cold storage first: S3 reports it as 403, which looks like bad credentials.
  if (is(/^InvalidObjectState$/)) {
    const message = `${what} is in cold storage at ${where}, and cannot be read: retrieve it from cold storage first, for example with aws s3api restore-object, and keep lifecycle rules from moving backups that you still need`;
    return new S3Failure('S3_COLD', message);
  }
  if (is(DENIED)) {
    const message = `${where} denies these credentials access to ${what} (${detail}): grant them permission to list, get, put and delete objects there`;
    return new S3Failure('S3_DENIED', message);
  }
  if (is(BROKEN_CONNECTION) || is(BAD_TLS)) {
    const remedy = is(BAD_TLS)
      ? "check the endpoint, and give the certificate of the store's authority in NODE_EXTRA_CA_CERTS"
      : 'try again';
    return new S3Failure('S3_UNREACHABLE', `${where} cannot be reached (${detail}): ${remedy}`);
  }
  if (is(/^(GarbledAnswer|2\d\d)$/)) {
    const message = `${where} gives no valid answer for ${what} (${error.message}): check the endpoint and any proxy in front of it, and try again`;
    return new S3Failure('S3_FAILED', message);
  }
  const remedy = is(WRONG_REGION) ? ": set AWS_REGION to the bucket's region" : '';
  return new S3Failure('S3_FAILED', `${where} refused ${what} (${detail})${remedy}`);
}
