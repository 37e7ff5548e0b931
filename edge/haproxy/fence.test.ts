import { expect, test, vi } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { Fence } from "./fence.ts";

// test/docker/edge-invariants.test.ts checks the fence with the real HAProxy. These tests are about its timing.

function attachedFence(isCluster = false) {
	const clock = new FakeClock();
	const [kill, stopServing] = [vi.fn(), vi.fn(async () => {})];
	const fence = new Fence({ clock, isCluster, stopServing });
	fence.containersChanged();
	fence.balancerConfirmed();
	fence.balancerAttached(kill);
	return { clock, fence, kill, stopServing };
}

test("leaves HAProxy and the balancer alone if the last change was confirmed", async () => {
	const { clock, fence, kill, stopServing } = attachedFence();
	fence.containersChanged();
	fence.balancerConfirmed();
	await clock.advanceAsync(600_000);
	fence.balancerExited();
	await clock.advanceAsync(600_000);
	expect([kill.mock.calls, stopServing.mock.calls]).toEqual([[], []]);
});

test.each([true, false])(
	"stops HAProxy five minutes after its routes can be out of date (cluster: %s)",
	async (isCluster) => {
		const { clock, fence, stopServing } = attachedFence(isCluster);
		fence.balancerExited();
		if (!isCluster) fence.containersChanged();
		await clock.advanceAsync(299_000);
		// A balancer that crashes on every start does not extend the deadline.
		fence.balancerConfirmed();
		fence.balancerExited();
		expect(stopServing).not.toHaveBeenCalled();
		await clock.advanceAsync(2_000);
		expect(stopServing).toHaveBeenCalledOnce();
	},
);

test("constant changes do not postpone the kill of a balancer that hangs for 30 seconds", () => {
	const { clock, fence, kill } = attachedFence();
	for (const kills of [1, 2]) {
		fence.containersChanged();
		clock.advance(29_999);
		fence.containersChanged();
		expect(kill).toHaveBeenCalledTimes(kills - 1);

		clock.advance(1);
		expect(kill).toHaveBeenCalledTimes(kills);
	}
});

test("a new balancer keeps the ports open, and gets 30 seconds of its own", () => {
	const { clock, fence, kill, stopServing } = attachedFence();
	fence.containersChanged();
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
	const fence = new Fence({ clock, isCluster, stopServing });

	fence.balancerExited();
	clock.advance(300_000);
	expect(stopServing).toHaveBeenCalledTimes(isCluster ? 1 : 0);
});

test.each(["balancerConfirmed", "balancerExited"] as const)("closing after %s leaves no timer", async (event) => {
	const { clock, fence } = attachedFence();
	fence.containersChanged();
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
