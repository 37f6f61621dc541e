/**
 * The options of every dial. Of a name's addresses, Node gives each but the last only 250 ms, and a
 * round trip may take 750. With more than this, two dead addresses would use up a client's 2 s.
 */
export const DIAL_OPTIONS = { autoSelectFamilyAttemptTimeout: 900 } as const;
