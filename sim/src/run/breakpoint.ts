/** Where `replay --break-at` stops for Raft and for machines. A protocol stops in its member. */

/** A debugger shows the event's number and its subject: the members, or the step of a run without a cluster. */
export function stopInDebugger(_event: number, _subject: unknown): void {
  // The event is about to run. Enable the breakpoints in your code, and continue.
  // biome-ignore lint/suspicious/noDebugger: `replay --break-at` stops here.
  debugger;
}
