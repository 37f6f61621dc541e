/** The names that `createNode` has for the settings of `serve` and the client. */

/** By the name of the flag in camel case. Settings whose names are equal are not listed. */
export const OPTION_FOR: Readonly<Record<string, string>> = {
  directory: 'data',
  dataDir: 'data',
  members: 'peers',
  peerListen: 'address',
  clientListen: 'clientAddress',
  http: 'httpAddress',
  httpListen: 'httpAddress',
  electionTimeout: 'config.electionTimeoutMin',
  heartbeatInterval: 'config.heartbeatInterval',
  leaseReads: 'config.leaseReads',
  snapshotEntries: 'snapshot.everyEntries',
  snapshotBytes: 'snapshot.everyBytes',
  snapshotBytesMax: 'snapshot.mostBytes',
  maxState: 'maxStateBytes',
  stateCache: 'stateCacheBytes',
  tls: 'security',
  peerAdvertise: 'advertise.peer',
  clientAdvertise: 'advertise.client',
  tokensFile: 'tokens',
};

const SAME = ['join', 'data', 'cluster', 'id', 'peers', 'machine'];

export const camelCase = (flag: string): string =>
  flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());

/**
 * Rewrites the flags in a member's message as options. It leaves alone commands in backticks, and
 * messages that name both forms.
 */
export function withOptionNames(message: string): string {
  if (message.includes('createNode')) return message;
  return message.replace(/`[^`]*`|(?<= )--(state disk|[a-z-]+)/g, (text, flag?: string) => {
    if (flag === undefined) return text;
    if (flag === 'state disk') return "the option state: 'disk'";
    const name = camelCase(flag);
    if (Object.hasOwn(OPTION_FOR, name)) return `the option ${OPTION_FOR[name]}`;
    return SAME.includes(name) ? `the option ${name}` : text;
  });
}
