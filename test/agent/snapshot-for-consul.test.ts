import { copyFileSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { newHost } from "../support/addresses.ts";
import { consulProgram, type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { succeed } from "../support/programs.ts";

// The archives were saved by Consul 1.14.4. The JSON files next to them contain requests to that Consul and its
// responses.
const recorded = "agent/snapshot/consul/testing";
const consulPath = consulProgram();
const management = "7fd1b2a0-55c5-4b7e-9d3f-0a1b2c3d4e5f";
/** Only Consul has these fields. */
const meshFields = ["Proxy", "Connect", "PeerName"];
const withAcls = [
	"-hcl",
	`acl { enabled = true, default_policy = "allow", tokens { initial_management = "${management}" } }`,
];

interface Recorded {
	readonly path: string;
	readonly status: number;
	readonly index: number;
	readonly body: unknown;
}

describe("a snapshot that disco saves for Consul", () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-for-consul-"));
	let disco: DevAgent;
	let consul: DevAgent;
	const run = (...args: readonly string[]) =>
		succeed(process.execPath, ["dist/disco.js", "snapshot", ...args], {
			env: { CONSUL_HTTP_ADDR: disco.address, CONSUL_HTTP_TOKEN: management },
		});
	async function start(...args: readonly string[]): Promise<void> {
		await Promise.all([disco?.stop(), consul?.stop()]);
		[disco, consul] = await Promise.all([
			startDevAgent(discoWords, newHost(), args),
			startDevAgent([consulPath], newHost(), args),
		]);
	}
	beforeAll(() => start());
	afterAll(async () => {
		await Promise.all([disco?.stop(), consul?.stop()]);
		rmSync(dir, { recursive: true, force: true });
	});

	const restoreInConsul = async (file: string) => {
		const headers = { "X-Consul-Token": management };
		const response = await fetch(`http://${consul.address}/v1/snapshot`, {
			method: "PUT",
			headers,
			body: readFileSync(file),
		});
		expect(response.status).toBe(200);
	};

	it.each(["catalog", "keys"])("makes the real Consul respond as before (%s)", async (name) => {
		const file = join(dir, `${name}.snap`);
		// The command saves the current state next to the file that it restores.
		const copy = join(dir, `recorded-${name}.snap`);
		copyFileSync(`${recorded}/${name}.snap`, copy);
		await run("restore", copy);
		expect(await run("save", "-format=consul", file)).toMatch(/^Saved: /);

		await restoreInConsul(file);
		const { requests } = JSON.parse(readFileSync(`${recorded}/${name}.json`, "utf8")) as {
			readonly requests: readonly Recorded[];
		};

		for (const { path, status, index, body } of requests) {
			const response = await fetch(`http://${consul.address}${path}`);
			const text = await response.text();
			expect(response.status, path).toBe(status);
			expect(text === "" ? "" : JSON.parse(text), path).toEqual(body ?? "");
			if (index > 0) expect(Number(response.headers.get("x-consul-index")), path).toBeGreaterThanOrEqual(index);
		}
	});

	it("has the same keys, services, policies and tokens as disco, whatever they are", async () => {
		await start(...withAcls);
		const client = createClient({ address: disco.address, token: management });
		const name = fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/);
		const key = fc.stringMatching(/^[a-z][a-z0-9 .:%?äß€/_-]{0,20}$/);
		const state = fc.record({
			keys: fc.uniqueArray(fc.tuple(key, fc.uint8Array({ maxLength: 300 }), fc.nat()), {
				selector: ([text]) => text,
				minLength: 20,
			}),
			services: fc.uniqueArray(fc.tuple(name, fc.array(fc.string()), fc.integer({ min: 0, max: 65_535 })), {
				selector: ([id]) => id,
				minLength: 5,
			}),
			policies: fc.uniqueArray(name, { minLength: 3 }),
		});
		const [random] = fc.sample(state, { seed: 24, numRuns: 1 });

		for (const [path, value, Flags] of random?.keys ?? []) await client.kv.put(path, value, { flags: Flags });
		for (const [ID, Tags, Port] of random?.services ?? []) {
			const Check = { CheckID: `${ID}-check`, Name: ID, Status: "warning" as const, ServiceID: ID };
			await client.catalog.register({
				Node: `node-${Port % 3}`,
				Address: "10.0.0.1",
				Service: { ID, Service: ID, Tags, Port },
				Check,
			});
		}

		for (const each of random?.policies ?? []) {
			const { ID } = await client.acl.createPolicy({ Name: each, Rules: `key_prefix "${each}" { policy = "write" }` });
			await client.acl.createToken({
				Description: each,
				Policies: [{ ID }],
				ServiceIdentities: [{ ServiceName: each }],
			});
		}

		client.close();
		const file = join(dir, "random.snap");
		await run("save", "-format=consul", file);
		await restoreInConsul(file);

		const answerOf = async (agent: DevAgent, path: string) => {
			const response = await fetch(`http://${agent.address}${path}`, { headers: { "X-Consul-Token": management } });
			const known = (field: string, value: unknown) => (meshFields.includes(field) ? undefined : value);
			const body = JSON.parse(await response.text(), known) as readonly object[] | object;
			// Tokens have no particular order.
			return Array.isArray(body) ? body.map((each) => JSON.stringify(each)).sort() : body;
		};

		const paths = [
			"/v1/kv/?recurse",
			"/v1/acl/policies",
			"/v1/acl/tokens",
			"/v1/health/node/node-1",
			"/v1/catalog/node-services/node-2",
		];

		for (const path of paths) expect(await answerOf(consul, path), path).toEqual(await answerOf(disco, path));
	});
});
