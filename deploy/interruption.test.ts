import { afterEach, expect, it, vi } from "vitest";
import { processIo } from "../cli/process-io.ts";
import { isUnderNohup } from "../lib/process/nohup.ts";
import { watchInterruption } from "./interruption.ts";

afterEach(() => void vi.restoreAllMocks());

/**
 * Returns an interruption and a function that calls its listener directly, so that the process's other listeners do not
 * run.
 */
function watch(io = processIo) {
	const on = vi.spyOn(process, "on").mockReturnThis();
	const kill = vi.spyOn(process, "kill").mockReturnValue(true);
	const now = vi.spyOn(performance, "now");
	const interruption = watchInterruption(io);

	function receive(signal: NodeJS.Signals, atMs: number): void {
		now.mockReturnValue(atMs);
		const [, listener] = on.mock.calls.find(([name]) => name === signal) ?? [];
		listener?.(signal);
	}
	return { ...interruption, receive, kill };
}

it("counts a Ctrl-C that arrives twice once, and ends the process at a later one", () => {
	const { signal, receive, kill } = watch();

	receive("SIGINT", 0);
	receive("SIGINT", 20);
	expect(signal.aborted).toBe(true);
	expect(kill).not.toHaveBeenCalled();

	receive("SIGINT", 1_000);
	expect(kill).toHaveBeenCalledWith(process.pid, "SIGINT");
});

it("rolls back after hangups, however many arrive", () => {
	const { signal, receive, kill } = watch();

	receive("SIGHUP", 0);
	receive("SIGHUP", 5_000);
	expect(signal.aborted).toBe(!isUnderNohup());
	expect(kill).not.toHaveBeenCalled();
});

it("drops the output for a closed terminal, but reports a full disk", () => {
	const failWith = (code: string) => () => {
		throw Object.assign(new Error(code), { code });
	};
	const { io } = watch({ ...processIo, stdout: failWith("EIO"), stderr: failWith("ENOSPC") });

	expect(() => io.stdout("line\n")).not.toThrow();
	expect(() => io.stderr("line\n")).toThrow("ENOSPC");
});
