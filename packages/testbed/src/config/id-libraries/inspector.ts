import type { Session } from 'node:inspector';
import { createRequire } from 'node:module';

/**
 * Connects to the inspector of this thread, which answers each request at once. The module is loaded
 * late, since that throws if Node was built without an inspector.
 */
export function connectedSession(): Session {
  const inspector = createRequire(import.meta.url)('node:inspector') as { Session: typeof Session };
  const session = new inspector.Session();
  session.connect();
  return session;
}
