import { expect, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createIdentity } from "./identity.ts";
import { PeerWatch } from "./peer-watch.ts";

test.each([
	[undefined, "HAProxy has not started yet", "wait"],
	[false, "HAProxy has not loaded the peer's certificate", "eject it again"],
])("a link that HAProxy does not know (%s) is reported as: %s", async (isLoaded, reason, advice) => {
	const clock = new FakeClock();
	const peer = { ...createIdentity(), node: "m2", address: "127.0.0.1", port: 8303 };
	const ignore = () => undefined;
	const watch = new PeerWatch(peer, {
		identity: createIdentity(),
		clock,
		isProven: false,
		isLoaded: () => isLoaded,
		onChange: ignore,
		onLost: ignore,
	});
	const own = { node: "m1", address: "127.0.0.1" };

	const running = watch.run();
	await clock.advanceAsync(4_000);
	expect(watch.problem(own)).toBeUndefined();

	await clock.advanceAsync(2_000);
	expect(watch.problem(own)).toMatchObject({
		Text: expect.stringContaining(reason),
		Advice: expect.stringContaining(advice),
	});

	watch.close();
	await running;
});
