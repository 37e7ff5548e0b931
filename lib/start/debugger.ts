/** Matches the options with which a user asks Node for its debugger. */
const inspectOption = /(?:^|[\s"])--inspect(?:[-_](?:brk|wait))?(?:[=\s"]|$)/;

/** Node opens the debugger from another thread, which has had its turn after this time. */
const openedWithinMs = 250;

function ignore(): void {}

/**
 * Keeps SIGUSR1 from opening Node's debugger, through which every local user could run code in this process. The signal then has no effect,
 * as in Go programs, unless the program adds a listener of its own. This listener stays, because the signal would end the process after the
 * last one was removed.
 */
export function keepDebuggerClosed(): void {
	if (process.listeners("SIGUSR1").includes(ignore)) return;
	process.on("SIGUSR1", ignore);
	if (inspectOption.test([...process.execArgv, process.env["NODE_OPTIONS"] ?? ""].join(" "))) return;
	// A signal that arrived while Node itself was starting has already opened the debugger, or is about to.
	closeDebugger();
	// Node opens it once more in the first turn of the event loop.
	setImmediate(closeDebugger);
	setTimeout(closeDebugger, openedWithinMs).unref();
}

/** Does what `close` of `node:inspector` does. Loading that module would add 3 ms to every start. */
function closeDebugger(): void {
	(process as { _debugEnd?: () => void })._debugEnd?.();
}
