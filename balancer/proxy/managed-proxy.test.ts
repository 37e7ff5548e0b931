import { expect, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { ManagedProxy } from "./managed-proxy.ts";

/** Returns a proxy that is running, and a function that tells it that its file has changed. */
function runningProxy(checkProblem: string | undefined) {
	const files = { readRendered: async () => "" };
	const dependencies = {
		files,
		passive: true,
		checkFile: async () => checkProblem,
		clock: new FakeClock(),
		log: silentLogger,
		onChange() {},
		onLoaded() {},
	};
	const proxy = new ManagedProxy({ kind: "haproxy" } as never, dependencies as never);
	const reload = vi.fn();
	Object.assign(proxy, { driver: { reload, waitForHeldRequests: async () => false } });
	return { proxy, reload, change: () => proxy.rendered(true, { started: () => true } as never) };
}

test.each([
	[undefined, 1],
	["unknown keyword", 0],
])("HAProxy loads a file only if it passes the check (%s)", async (problem, reloadCount) => {
	const { reload, change } = runningProxy(problem);
	await change();
	expect(reload).toHaveBeenCalledTimes(reloadCount);
});

test("HAProxy does not load an old file after the new one could not be written", async () => {
	const { proxy, reload, change } = runningProxy(undefined);
	await expect(proxy.useWrite(() => Promise.reject(new Error("disk full")))("", { keepsPlaced: true })).rejects.toThrow(
		"disk full",
	);
	await change();
	expect(reload).not.toHaveBeenCalled();
});
