/** The error that ends a run when a rule is broken. */
import { type CheckId, checkNamed } from './checks.ts';
import { exceptionOf, type FindingIdentity, identityOf } from './identity.ts';
import { join, type Text, type ViolationSubject } from './text.ts';

/** Thrown by a rule, and ends the run. */
export class Violation extends Error {
  /** S1..S29, L1..L9, LIN, or the name of a user's rule. */
  readonly rule: string;
  /** The sub-id, such as `S22.frame`, or null if the rule has none for this case. */
  readonly check: string | null;
  /** What the message mentions. Null for a plain string, which is what users' rules give. */
  readonly subject: ViolationSubject | null;
  /** The message without the appended details. */
  readonly summary: string;
  /** @internal The name of the operation that is to blame, if one is. */
  operation: string | undefined;

  /** `id` is a rule or a sub-id. `details` are appended to the message. */
  constructor(id: string, message: string | Text, details?: Text) {
    const whole = details === undefined ? message : join([message, details], ' ');
    super(String(whole));
    this.name = 'Violation';

    const check = checkNamed(id);
    this.rule = check?.rule ?? id;
    this.check = check?.id ?? null;
    this.subject = typeof whole === 'string' ? null : whole.subject;
    this.summary = String(message);
  }

  /**
   * @internal Returns the finding's identity, including the exception in `cause` if there is one.
   */
  identity(): FindingIdentity {
    const { check, rule, cause, operation } = this;
    return identityOf({
      rule: check ?? rule,
      ...(cause !== undefined && exceptionOf(cause)),
      operation,
    });
  }
}

/** Creates a violation of a check that has a sub-id. The compiler verifies the id. */
export function violated(check: CheckId, message: Text): Violation {
  return new Violation(check, message);
}
