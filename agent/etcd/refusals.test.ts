import { expect, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { Appender } from "./appender.ts";
import { checkFormat, createLogKeys, layoutVersion } from "./layout.ts";
import { readParts } from "./snapshot-parts.ts";

test.each([
	["hello", "another program"],
	[JSON.stringify({ layout: layoutVersion, datacenter: "dc2" }), "belongs to the datacenter dc2"],
	[JSON.stringify({ layout: layoutVersion + 1, datacenter: "dc1" }), "newer version"],
])("a prefix with the format %s is not used", (text, reason) => {
	expect(() => checkFormat(Buffer.from(text), { prefix: "p/", datacenter: "dc1" })).toThrow(reason);
});

test.each([[[]], [[1]]])("a snapshot of which only the parts %j are left is not read", async (numbers) => {
	const keys = createLogKeys("p/");
	const reads = [numbers.map((number) => ({ key: keys.part("s", number), value: Uint8Array.of(1) }))];
	const client = { transact: async () => ({ read: [reads.shift() ?? expect.unreachable()] }) } as never;
	await expect(readParts({ client, keys }, { name: "s", partCount: 2 }).next()).rejects.toMatchObject({
		code: "SNAPSHOT_REPLACED",
	});
});

test("only the leader accepts proposals, and only of a limited size", () => {
	const appender = new Appender({ clock: new FakeClock() } as never);
	const propose = (length: number) => () => appender.propose({ type: "command", data: { length } as Uint8Array });
	expect(propose(1)).toThrow(expect.objectContaining({ code: "NO_LEADER" }));
	appender.startAccepting(1);
	expect(propose(2 ** 32)).toThrow(expect.objectContaining({ code: "LOG_BUSY" }));
});
