import { readFileSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { agent, closeAgents } from "../testing/test-agent.ts";

// Uses snapshots saved by Consul 1.14.4, and recorded requests to that Consul with their responses.

afterEach(closeAgents);

interface Recorded {
	/** Fields that disco does not return. */
	readonly ignoreFields: readonly string[];
	readonly requests: readonly {
		readonly path: string;
		readonly status: number;
		readonly index: number;
		readonly body: unknown;
	}[];
}

const dir = "agent/snapshot/consul/testing";

it.each([
	["catalog", false],
	["keys", false],
	["catalog", true],
	["keys", true],
] as const)(
	"after restoring a snapshot of Consul (%s, saved again for Consul: %s), the agent answers as that Consul did",
	async (name, isAgain) => {
		const { base } = await agent();
		const restore = async (body: Uint8Array<ArrayBuffer>) =>
			expect((await fetch(`${base}/v1/snapshot`, { method: "PUT", body })).status).toBe(200);
		await restore(new Uint8Array(readFileSync(`${dir}/${name}.snap`)));

		if (isAgain) {
			const saved = await fetch(`${base}/v1/snapshot?format=consul`);
			// Settings that Consul does not have.
			expect(saved.headers.get("x-disco-left-out") ?? "").toMatch(/^(kv-history-rule=1)?$/);
			await restore(new Uint8Array(await saved.arrayBuffer()));
		}

		const { requests, ignoreFields } = JSON.parse(readFileSync(`${dir}/${name}.json`, "utf8")) as Recorded;
		const known = (text: string) =>
			JSON.parse(text, (field, value) => (ignoreFields.includes(field) ? undefined : value)) as unknown;

		for (const { path, status, index, body: expected } of requests) {
			// This agent has no servers for the operator API to manage. `consul-state.test.ts` tests these settings.
			if (path.startsWith("/v1/operator/")) continue;
			const response = await fetch(base + path);
			const text = await response.text();
			expect(response.status, path).toBe(status);
			expect(known(text === "" ? '""' : text), path).toEqual(known(JSON.stringify(expected)));
			// A lower index would hide changes from clients that wait with an older one.
			if (index > 0) expect(Number(response.headers.get("x-consul-index")), path).toBeGreaterThanOrEqual(index);
		}
	},
);
