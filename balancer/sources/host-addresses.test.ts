import { expect, test } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import type { RouteInstance } from "../routes/instance.ts";
import { HostAddresses } from "./host-addresses.ts";

test("an instance follows the address of its name, and is critical without one", async () => {
	const [clock, ended] = [new FakeClock(), new AbortController()];
	const instance = { Address: "nas.lan", Status: "passing" } as RouteInstance;
	let address = "";
	let changes = 0;
	const hosts = new HostAddresses(
		() => changes++,
		() => async () => address,
	);
	const running = hosts.run(() => [instance], { activity: new Activity(clock), signal: ended.signal });

	expect(hosts.withResolvedAddress(instance).Status).toBe("critical");
	for (address of ["10.0.0.1", "10.0.0.1", "10.0.0.2", ""]) {
		await clock.advanceAsync(10_000);
		expect(hosts.withResolvedAddress(instance)).toMatchObject(
			address ? { Address: address, Status: "passing" } : { Status: "critical" },
		);
	}

	expect(changes).toBe(3);
	ended.abort();
	await running;
});
