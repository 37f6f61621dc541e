/**
 * The options for every outgoing connection. If a host name has several addresses, Node by default
 * tries each but the last for only 250 ms, but a round trip may take 750 ms. With a longer timeout
 * than the one here, two unreachable addresses would use up a client's 2 s to connect.
 */
export const DIAL_OPTIONS = { autoSelectFamilyAttemptTimeout: 900 } as const;
