import { describe, expect, it } from "vitest";
import { FakeDisk } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { GossipConfig } from "../../config/index.ts";
import { openKeyring } from "./keyring-file.ts";

const key = Buffer.alloc(32, 7).toString("base64");
const path = "/data/serf/local.keyring";

async function open(disk: FakeDisk, given: string) {
	const config = { key: given, persistsKeyring: true } as unknown as GossipConfig;
	return openKeyring(config, { dataDir: "/data", name: "local" }, disk, silentLogger);
}

describe.each([
	["empty", 0],
	["full of zero bytes", 48],
])("a keyring file that is %s", (_, sizeBytes) => {
	async function damaged(): Promise<FakeDisk> {
		const disk = new FakeDisk();
		await open(disk, key);
		disk.edit(path, () => new Uint8Array(sizeBytes));
		return disk;
	}

	it("is replaced by the configured key", async () => {
		const disk = await damaged();
		expect((await open(disk, key)).keyring?.keys).toEqual([new Uint8Array(Buffer.from(key, "base64"))]);
		expect(new TextDecoder().decode(await disk.read(path))).toBe(JSON.stringify([key]));
	});

	it("never leads to gossip in plain text", async () => {
		await expect(open(await damaged(), "")).rejects.toThrow(`${path} is empty`);
	});
});

it.each(["[]", "{}", "[1]"])("a keyring file with %s is refused", async (text) => {
	const disk = new FakeDisk();
	await open(disk, key);
	disk.edit(path, () => Buffer.from(text));
	await expect(open(disk, key)).rejects.toThrow("has no keys");
});
