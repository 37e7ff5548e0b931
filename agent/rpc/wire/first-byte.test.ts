import { expect, test, vi } from "vitest";
import { FakeClock, FakeNetwork } from "../../../lib/env/testing/index.ts";
import { firstBytes, listenOnServerPort } from "./first-byte.ts";

test.each([
	[undefined, 1],
	["it is a client", 0],
])("only a server's certificate reaches Raft (%s)", async (raftRefusal, count) => {
	const clock = new FakeClock();
	const [network, address] = [new FakeNetwork({ clock }), { host: "10.0.0.1", port: 8300 }];
	const onRaft = vi.fn(async () => {});
	const admit = async (connection: unknown) => ({ connection, firstByte: firstBytes.raft, raftRefusal });
	await listenOnServerPort({
		...address,
		network: network.host(address.host),
		clock,
		methods: new Map(),
		onRaft,
		admit,
	} as never);

	const connected = network.host("10.0.0.2").connect(address, { timeoutMs: 100 });
	await clock.advanceAsync(10);
	await (await connected).close();
	expect(onRaft).toHaveBeenCalledTimes(count);
});
