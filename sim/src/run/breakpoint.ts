/** The breakpoint of `replay --break-at` for Raft and machines. Protocols have their own. */

/** A debugger shows the event's number and its subject: the members, or the step of a run without a cluster. */
export function stopInDebugger(_event: number, _subject: unknown): void {
  // The event is about to run. Enable the breakpoints in your code, and continue.
  // biome-ignore lint/suspicious/noDebugger: `replay --break-at` stops here.
  debugger;
}
