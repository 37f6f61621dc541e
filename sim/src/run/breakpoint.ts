/** The breakpoint of `replay --break-at` for Raft and machines. Protocols have their own. */

/**
 * The arguments exist to be inspected in the debugger: the event's number, and either the members
 * or, in a run without a cluster, the current step.
 */
export function stopInDebugger(_event: number, _subject: unknown): void {
  // The event is about to run. Enable the breakpoints in your code, and continue.
  // biome-ignore lint/suspicious/noDebugger: `replay --break-at` stops here.
  debugger;
}
