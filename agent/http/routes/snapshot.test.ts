import { gunzipSync } from "node:zlib";
import { afterEach, describe, expect, it } from "vitest";
import { agent, closeAgents, put } from "../testing/test-agent.ts";

afterEach(closeAgents);

describe("snapshot", () => {
	it("takes nothing of a damaged archive", async () => {
		const { base } = await agent();
		await put(`${base}/v1/kv/k`, "old");
		const archive = new Uint8Array(await (await fetch(`${base}/v1/snapshot`)).arrayBuffer());
		await put(`${base}/v1/kv/k`, "new");

		const value = async () => await (await fetch(`${base}/v1/kv/k?raw`)).text();
		const restore = async (body: Uint8Array) =>
			(await fetch(`${base}/v1/snapshot`, { method: "PUT", body: Buffer.from(body) })).status;

		for (let at = 10; at < archive.length; at += 97) {
			const damaged = Uint8Array.from(archive);
			damaged[at] = (damaged[at] ?? 0) ^ 0x55;
			// Some changes do not affect the unpacked content, for example if a run of zeros is copied from another place.
			if (!unpacksTo(damaged, gunzipSync(archive))) expect(await restore(damaged)).toBe(500);
			expect(await restore(archive.subarray(0, at))).toBe(500);
		}

		expect(await value()).toBe("new");
		expect(await restore(archive)).toBe(200);
		expect(await value()).toBe("old");
	});
});

function unpacksTo(archive: Uint8Array, bytes: Uint8Array): boolean {
	try {
		return gunzipSync(archive).equals(bytes);
	} catch {
		return false;
	}
}
