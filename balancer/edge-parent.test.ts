import { expect, onTestFinished, test, vi } from "vitest";
import { EdgeParent } from "./edge-parent.ts";

const invalid = [{ name: "shop", reason: "unknown keyword" }];

test.each([
	["upgrade", invalid, "PARTIAL_INVALID", []],
	["upgrade", [], undefined, ["start-haproxy"]],
	["fresh", invalid, undefined, ["start-haproxy"]],
	["resume", invalid, undefined, ["start-haproxy"]],
] as const)("the start %s with the invalid partials %j fails with %s", async (start, errors, code, kinds) => {
	const send = vi.spyOn(process, "send").mockReturnValue(true);
	onTestFinished(() => send.mockRestore());

	const config = { program: "haproxy", file: "haproxy.cfg", dataDir: "/data", tcpPorts: [] };
	const proxy = { partialErrors: () => errors as never, hasWebPorts: () => true };
	const rendered = new EdgeParent(start, config as never, { signal: AbortSignal.abort() } as never, proxy).rendered();
	// The test runner uses the same channel, so it is restored before anything else can run.
	const messages = send.mock.calls.map(([message]) => message as unknown);
	send.mockRestore();

	expect(await rendered.catch((error: { code: string }) => error.code)).toBe(code);
	expect(messages).toMatchObject(kinds.map((kind) => ({ kind })));
});
