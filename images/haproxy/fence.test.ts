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
		return command === "show servers state" ? `1\n${rows.join("")}\n` : "\n";
	};
	const log = vi.fn();
	const fence = new Fence({ clock, isCluster, sendCommand, stopServing, log });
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
