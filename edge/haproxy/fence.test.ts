import { expect, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { Fence } from "./fence.ts";

// test/docker/edge-invariants.test.ts checks the fence with the real HAProxy. These tests are about its timing.

const container = (id: string, address: string) =>
	({ id, name: id, address, port: 80, meta: {}, status: "passing" }) as const;
const [shop, blog] = [container("shop", "10.0.0.2"), container("blog", "10.0.0.3")];
const successor = { ...shop, id: "admin" };

function attachedFence(isCluster = false) {
	const clock = new FakeClock();
	const [kill, stopServing] = [vi.fn(), vi.fn(async () => {})];
	/** The IDs of the containers whose servers are in maintenance. */
	const disabled = new Set<string>();
	const haproxy = { containers: [shop, blog], silentFor: undefined as RegExp | undefined };
	const sendCommand = async (command: string) => {
		if (haproxy.silentFor?.test(command)) throw new DiscoError("HAPROXY_UNREACHABLE", "cut off", { retryable: true });

		for (const [, id = ""] of command.matchAll(/\/(\w+)\S* state maint/g)) disabled.add(id);
		const rows = haproxy.containers.map(
			({ id, address }) => `1 route_1 1 ${id}.0123abcd ${address} 2 ${Number(disabled.has(id))} ${"0 ".repeat(11)}80\n`,
		);
		return command === "show servers state" ? `1\n${rows.join("")}\n` : "\n".repeat(command.split("; ").length);
	};
	const log = vi.fn();
	const fence = new Fence({ clock, isCluster, sendCommand, previousWorkers: async () => [], stopServing, log });
	fence.containersChanged([shop, blog]);
	fence.balancerConfirmed();
	fence.balancerAttached(kill);
	return { clock, fence, kill, stopServing, disabled, haproxy, log };
}

test("leaves the server of a new owner alone if the balancer had confirmed the last change", async () => {
	const { clock, fence, kill, stopServing, disabled, haproxy } = attachedFence();
	haproxy.containers.push(successor);
	fence.containersChanged([successor, blog]);
	fence.balancerConfirmed();
	await clock.advanceAsync(600_000);
	fence.balancerExited();
	await clock.advanceAsync(600_000);
	expect([[...disabled], kill.mock.calls, stopServing.mock.calls]).toEqual([["shop"], [], []]);
});

test.each([[[blog]], [[successor, blog]], [[{ ...shop, meta: { route_allow: "lan" } }, blog]]])(
	"disables an address that has lost its owner, and kills a balancer that hangs, %#",
	async (containers) => {
		const { clock, fence, kill, disabled } = attachedFence();
		fence.containersChanged(containers);
		await clock.advanceAsync(1_000);
		expect([[...disabled], kill.mock.calls.length]).toEqual([["shop"], 0]);
		await clock.advanceAsync(30_000);
		expect(kill).toHaveBeenCalledOnce();
	},
);

test.each([true, false])(
	"stops HAProxy five minutes after its routes can be out of date (cluster: %s)",
	async (isCluster) => {
		const { clock, fence, stopServing } = attachedFence(isCluster);
		fence.balancerExited();
		if (!isCluster) fence.containersChanged([blog]);
		await clock.advanceAsync(299_000);
		// A balancer that crashes on every start does not extend the deadline.
		fence.balancerConfirmed();
		fence.balancerExited();
		expect(stopServing).not.toHaveBeenCalled();
		await clock.advanceAsync(2_000);
		expect(stopServing).toHaveBeenCalledOnce();
	},
);

test.each([/^show servers/, /^set server/])("retries until HAProxy replies to %s", async (command) => {
	const { clock, fence, disabled, haproxy, log } = attachedFence();
	haproxy.silentFor = command;
	fence.containersChanged([blog]);
	fence.balancerConfirmed();
	await clock.advanceAsync(60_000);
	expect([[...disabled], log.mock.calls]).toEqual([
		[],
		[["failed to disable HAProxy's servers for stopped containers: cut off; retrying"]],
	]);
	expect(fence.problem).toBe("failed to disable HAProxy's servers for stopped containers: cut off");

	haproxy.silentFor = undefined;
	await clock.advanceAsync(1_000);
	expect([[...disabled], fence.problem]).toEqual([["shop"], undefined]);
});

test("disables a server again that a reload or a lagging balancer has enabled, and stops polling later", async () => {
	const { clock, fence, disabled } = attachedFence();
	fence.containersChanged([blog]);
	fence.balancerConfirmed();
	await clock.advanceAsync(1_000);

	disabled.clear();
	await clock.advanceAsync(1_000);
	expect([...disabled]).toEqual(["shop"]);

	await clock.advanceAsync(60_000);
	expect(clock.pendingCount).toBe(0);
});

test("leaves the server of a successor alone that a deployment uses while Docker calls it starting", async () => {
	const { clock, fence, disabled } = attachedFence();
	fence.containersChanged([blog]);
	await clock.advanceAsync(1_000);

	fence.containersChanged([{ ...shop, status: "critical", isStarting: true }, blog]);
	fence.balancerConfirmed();
	disabled.clear();
	await clock.advanceAsync(5_000);
	expect([...disabled]).toEqual([]);
});

test.each([
	["becomes critical", [{ ...shop, status: "critical" }], ["shop"]],
	["moves to another port", [{ ...shop, port: 81 }], ["shop"]],
	["moves to another address", [{ ...shop, address: "10.0.0.9" }], ["shop"]],
	["is draining", [{ ...shop, status: "maintenance" }], []],
	["gets a second service at its endpoint", [shop, successor], []],
] as const)("a container that %s (%#)", async (_, services, expected) => {
	const { clock, fence, disabled } = attachedFence();
	fence.containersChanged([...services, blog]);
	await clock.advanceAsync(0);
	expect([...disabled]).toEqual(expected);
});

test("disables the server of a new owner too, until a running balancer has confirmed the change", async () => {
	const { clock, fence, kill, disabled, haproxy } = attachedFence();
	const disabledNext = async () => {
		disabled.clear();
		await clock.advanceAsync(250);
		return [...disabled];
	};
	haproxy.containers.push(successor);
	fence.containersChanged([successor, blog]);
	expect(await disabledNext()).toEqual(["shop", "admin"]);

	fence.balancerExited();
	fence.balancerConfirmed();
	expect(await disabledNext()).toEqual(["shop", "admin"]);

	fence.balancerAttached(kill);
	expect(await disabledNext()).toEqual(["shop"]);
});

test("constant changes do not postpone the kill of a balancer that hangs for 30 seconds", () => {
	const { clock, fence, kill } = attachedFence();
	for (const kills of [1, 2]) {
		fence.containersChanged([shop, blog]);
		clock.advance(29_999);
		fence.containersChanged([shop, blog]);
		expect(kill).toHaveBeenCalledTimes(kills - 1);

		clock.advance(1);
		expect(kill).toHaveBeenCalledTimes(kills);
	}
});

test("a new balancer keeps the ports open, and gets 30 seconds of its own", () => {
	const { clock, fence, kill, stopServing } = attachedFence();
	fence.containersChanged([shop, blog]);
	clock.advance(20_000);
	fence.balancerExited();
	fence.balancerAttached(kill);

	clock.advance(29_999);
	expect(kill).not.toHaveBeenCalled();
	clock.advance(600_000);
	expect([kill.mock.calls.length, stopServing.mock.calls.length]).toEqual([1, 0]);
});

test.each([true, false])("before any change, only a cluster needs a balancer (cluster: %s)", (isCluster) => {
	const clock = new FakeClock();
	const stopServing = vi.fn(async () => {});
	const fence = new Fence({
		clock,
		isCluster,
		stopServing,
		sendCommand: vi.fn(),
		previousWorkers: vi.fn(),
		log: vi.fn(),
	});

	fence.balancerExited();
	clock.advance(300_000);
	expect(stopServing).toHaveBeenCalledTimes(isCluster ? 1 : 0);
});

test("watches a released endpoint for 12 seconds after the last confirmation", async () => {
	const { clock, fence } = attachedFence();
	await clock.advanceAsync(11_000);
	fence.containersChanged([blog]);
	await clock.advanceAsync(2_000);
	fence.balancerConfirmed();

	await clock.advanceAsync(11_999);
	expect(clock.pendingCount).toBe(2);
	await clock.advanceAsync(251);
	expect(clock.pendingCount).toBe(0);
});

test("forgets an endpoint later if HAProxy was silent when that was due", async () => {
	const { clock, fence, haproxy } = attachedFence();
	haproxy.silentFor = /^show servers/;
	fence.containersChanged([blog]);
	fence.balancerConfirmed();
	await clock.advanceAsync(13_000);

	haproxy.silentFor = undefined;
	await clock.advanceAsync(12_000);
	expect(clock.pendingCount).toBe(0);
});

test.each(["balancerConfirmed", "balancerExited"] as const)("closing after %s leaves no timer", async (event) => {
	const { clock, fence } = attachedFence();
	fence.containersChanged([blog]);
	fence[event]();
	await clock.advanceAsync(0);

	fence.close();
	expect(clock.pendingCount).toBe(0);
});

test("a balancer that is still starting does not make the ports close a second time", () => {
	const { clock, fence, stopServing } = attachedFence(true);
	fence.balancerExited();
	clock.advance(300_000);

	fence.balancerConfirmed();
	clock.advance(300_000);
	expect(stopServing).toHaveBeenCalledOnce();
});
