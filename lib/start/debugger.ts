/** Matches the options that enable Node's debugger. */
const inspectOptionPattern = /(?:^|[\s"])--inspect(?:[-_](?:brk|wait))?(?:[=\s"]|$)/;

/** After SIGUSR1, Node opens the debugger from another thread. That thread has certainly run within this time. */
const openedWithinMs = 250;

function ignore(): void {}

/**
 * Prevents SIGUSR1 from opening Node's debugger, through which any local user could run code in this process. The
 * signal then has no effect, as in Go programs, unless the program adds its own listener. This listener is never
 * removed, because without any listener the signal would kill the process.
 */
export function keepDebuggerClosed(): void {
	if (process.listeners("SIGUSR1").includes(ignore)) return;
	process.on("SIGUSR1", ignore);
	// Leave the debugger open if the user has asked for it.
	if (inspectOptionPattern.test([...process.execArgv, process.env["NODE_OPTIONS"] ?? ""].join(" "))) return;

	// A signal that arrived while Node itself was starting has already opened the debugger, or is about to.
	closeDebugger();
	// Node reopens the debugger in the first iteration of the event loop, so close it then, and once more after the
	// delay.
	setImmediate(closeDebugger);
	setTimeout(closeDebugger, openedWithinMs).unref();
}

/** Does the same as `close` in `node:inspector`, because loading that module would add 3 ms to every start. */
function closeDebugger(): void {
	(process as { _debugEnd?: () => void })._debugEnd?.();
}
