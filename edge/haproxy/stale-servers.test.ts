import { expect, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { StaleServers } from "./stale-servers.ts";

const endpoint = "10.0.0.2:80";

/** Returns a row of `show servers state`. */
const row = (name: string, { address = "10.0.0.2", port = 80, adminState = 0 } = {}) =>
	`7 route_1 3 ${name} ${address} 2 ${adminState} ${"0 ".repeat(11)}${port} -\n`;

function start(...rows: string[]) {
	const clock = new FakeClock();
	const log = vi.fn();
	const haproxy = {
		list: async () => `1\n${rows.join("")}\n`,
		reply: "\n",
		polls: [] as { atMs: number; timeoutMs: number }[],
		changes: [] as string[],
	};
	const sendCommand = async (command: string, timeoutMs: number) => {
		if (command === "show servers state") {
			haproxy.polls.push({ atMs: clock.monotonicMs(), timeoutMs });
			return haproxy.list();
		}
		haproxy.changes.push(command);
		return haproxy.reply;
	};
	return { clock, log, haproxy, stale: new StaleServers({ clock, sendCommand, log }) };
}

const disabling = (name: string) => `set server route_1/${name} state maint`;

test.each([
	["any server at the endpoint", {}, true],
	["a draining server", { adminState: 8 }, true],
	["a server that is in maintenance only because its name did not resolve", { adminState: 32 }, true],
	["a disabled server", { adminState: 1 }, false],
	["a disabled server with other flags", { adminState: 9 }, false],
	["a server at another port", { port: 8080 }, false],
	["a server at another address", { address: "10.0.0.20" }, false],
])("a release disables %s (%j): %s", async (_, fields, isDisabled) => {
	const { clock, stale, haproxy } = start(row("other", fields));
	stale.release(endpoint, "shop");

	await clock.advanceAsync(0);
	expect(haproxy.changes).toEqual(isDisabled ? [disabling("other")] : []);
	expect(stale.forgetDisabled()).toBe(true);
});

test.each([
	["shop.0123abcd", true],
	["shop.checked.0123abcd", true],
	["shop.checked2.0123abcd", true],
	["shop.checked12.0123abcd", true],
	["blog.0123abcd", true],
	["wiki.0123abcd", false],
	["wiki.checked.0123abcd", false],
	["shop-2.0123abcd", false],
	["shop.v2.0123abcd", false],
	["shop.0123abcd.0123abcd", false],
])("after wiki has replaced shop and blog, the server %s is disabled: %s", async (name, isDisabled) => {
	const { clock, stale, haproxy } = start(row(name));
	for (const id of ["shop", "wiki", "blog"]) stale.release(endpoint, id);
	stale.handOver(endpoint, "wiki");

	await clock.advanceAsync(0);
	expect([...new Set(haproxy.changes)]).toEqual(isDisabled ? [disabling(name)] : []);
});

test("the server of a new owner is disabled once that owner has gone too", async () => {
	const { clock, stale, haproxy } = start(row("named-otherwise"));
	stale.release(endpoint, "shop");
	stale.handOver(endpoint, "wiki");
	await clock.advanceAsync(0);
	expect(haproxy.changes).toEqual([]);

	stale.release(endpoint, "wiki");
	await clock.advanceAsync(0);
	expect(haproxy.changes).toEqual([disabling("named-otherwise")]);
});

test("disables the servers of a container together, in lines that HAProxy accepts", async () => {
	const names = Array.from({ length: 30 }, (_, at) => `${"x".repeat(600)}${at}`);
	const { clock, stale, haproxy } = start(...names.map((name) => row(name)));
	stale.release(endpoint, "shop");
	haproxy.reply = "\n".repeat(23);

	await clock.advanceAsync(0);
	expect(haproxy.changes).toEqual([names.slice(0, 23), names.slice(23)].map((line) => line.map(disabling).join("; ")));
});

test.each([
	["\n\n", true],
	["No such server.\n\n\n", true],
	["\nNo such backend.\n\n", true],
	["\n", false],
	["No such server.\n\n", false],
	["\nPermission denied\n\n", false],
])("the reply %j confirms that two servers are disabled: %s", async (reply, isConfirmed) => {
	const { clock, stale, haproxy } = start(row("link"), row("shop.0123abcd"));
	haproxy.reply = reply;
	stale.release(endpoint, "shop");

	await clock.advanceAsync(0);
	expect(stale.forgetDisabled()).toBe(isConfirmed);
});

test("polls four times a second, and immediately after another release", async () => {
	const { clock, stale, haproxy } = start();
	stale.release(endpoint, "shop");
	await clock.advanceAsync(600);
	stale.release("10.0.0.3:80", "blog");
	await clock.advanceAsync(300);

	expect(haproxy.polls.map(({ atMs }) => atMs)).toEqual([0, 250, 500, 600, 850]);
});

test("polls less often if the list of servers is long", async () => {
	const { clock, stale, haproxy } = start("#".repeat(500_000 - 3));
	stale.release(endpoint, "shop");

	await clock.advanceAsync(1_000);
	expect(haproxy.polls.map(({ atMs }) => atMs)).toEqual([0, 1_000]);
});

test.each<[string, (stale: StaleServers) => void]>([
	["its only owner is back", (stale) => stale.handOver(endpoint, "shop")],
	["it is forgotten", (stale) => stale.forgetDisabled()],
	["the fence closes", (stale) => stale.close()],
])("stops polling for an endpoint when %s, until the next release", async (_, end) => {
	const { clock, stale, haproxy } = start();
	stale.handOver(endpoint, "shop");
	stale.release(endpoint, "shop");
	await clock.advanceAsync(0);

	end(stale);
	await clock.advanceAsync(1_000);
	expect([haproxy.polls.length, clock.pendingCount]).toEqual([1, 0]);

	stale.release(endpoint, "shop");
	expect(haproxy.polls).toHaveLength(2);
});

test("closing leaves no timer that delays the exit", async () => {
	const { clock, stale } = start();
	stale.release(endpoint, "shop");
	await clock.advanceAsync(0);

	stale.close();
	expect(clock.pendingCount).toBe(0);
});

test("a list that was requested before a release does not confirm it", async () => {
	const { clock, stale, haproxy } = start();
	stale.release(endpoint, "shop");
	haproxy.list = () => new Promise(() => {});
	stale.release("10.0.0.3:80", "blog");

	await clock.advanceAsync(0);
	expect(stale.forgetDisabled()).toBe(false);
});

test.each([
	["\n", true],
	["No such server.\n\n", true],
	["No such backend.\n\n", true],
	["Permission denied\n\n", false],
	["Unknown command: No such server\n\n", false],
	["", false],
])("the reply %j confirms that the server is disabled: %s", async (reply, isConfirmed) => {
	const { clock, stale, haproxy } = start(row("shop.0123abcd"));
	haproxy.reply = reply;
	stale.release(endpoint, "shop");

	await clock.advanceAsync(0);
	expect(stale.forgetDisabled()).toBe(isConfirmed);
});

test.each(["", "2\n\n", "Unknown command 1\n\n"])("the reply %j is not an empty list of servers", async (reply) => {
	const { clock, stale, haproxy } = start();
	haproxy.list = async () => reply;
	stale.release(endpoint, "shop");

	await clock.advanceAsync(0);
	expect(stale.forgetDisabled()).toBe(false);
});

test("reports three failures in a row once, until a poll succeeds or no endpoint is left", async () => {
	const { clock, stale, haproxy, log } = start(row("shop.0123abcd"));
	const problemAfter = async (reply: string, polls: number) => {
		haproxy.reply = reply;
		await clock.advanceAsync(250 * polls);
		return stale.problem;
	};
	stale.release(endpoint, "shop");
	await clock.advanceAsync(0);

	expect(await problemAfter("Denied\n", 2)).toBeUndefined();
	expect(await problemAfter("Denied\n", 1)).toContain("Denied");
	expect(await problemAfter("Denied\n", 3)).toContain("Denied");
	expect(log).toHaveBeenCalledOnce();

	expect(await problemAfter("\n", 1)).toBeUndefined();
	expect(await problemAfter("Denied\n", 3)).toContain("Denied");

	stale.handOver(endpoint, "shop");
	expect(await problemAfter("Denied\n", 1)).toBeUndefined();
});

test.each([
	["HAPROXY_TIMEOUT", undefined, [1, 2, 4, 8, 16, 16], 1],
	["HAPROXY_UNREACHABLE", "ECONNRESET", [1, 1, 1, 1, 1, 1], 1],
	["HAPROXY_UNREACHABLE", "ECONNREFUSED", [1, 1, 1, 1, 1, 1], 0],
] as const)("after %s (%s), the timeouts are %j seconds, with %i reports", async (code, cause, timeouts, reports) => {
	const { clock, stale, haproxy, log } = start();
	const error = new DiscoError(code, "failed", { cause: Object.assign(new Error("socket"), { code: cause }) });
	haproxy.list = () => Promise.reject(error);
	stale.release(endpoint, "shop");

	await clock.advanceAsync(1_250);
	expect(haproxy.polls.map(({ timeoutMs }) => timeoutMs / 1_000)).toEqual(timeouts);
	expect([log.mock.calls.length, stale.forgetDisabled()]).toEqual([reports, false]);
});

test("a caller can wait until HAProxy has disabled the servers of an endpoint", async () => {
	const { clock, stale, haproxy } = start(row("shop.0123abcd"));
	const resolved = vi.fn();
	haproxy.reply = "Denied\n";
	stale.release(endpoint, "shop");
	void stale.whenDisabled(new Set([endpoint])).then(resolved);
	await clock.advanceAsync(1_000);
	expect(resolved).not.toHaveBeenCalled();

	haproxy.reply = "\n";
	await clock.advanceAsync(250);
	expect(resolved).toHaveBeenCalledOnce();
});
