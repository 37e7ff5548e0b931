import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { type Client, HttpStatusError } from "../../../client/index.ts";
import { replaceGossipKey } from "./replace-gossip-key.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const member = (Name: string, build: string, Status = 1) => ({ Name, Status, Tags: { id: Name, build, role: "node" } });
const present = member("a", "1.14.4:0.2.0:disco");

/**
 * Replaces the key in a pool where the first install attempts fail with `errors`. Returns the keys that were sent by
 * gossip.
 */
async function runReplacement({
	members = [present],
	errors = [] as Error[],
	agents = async (_?: { readonly datacenter: string }): Promise<readonly object[]> => [],
}) {
	const keys = new Set(["old"]);
	const sent: string[] = [];
	let primary = "old";
	let created = 0;
	const operator = {
		async installKey(key: string) {
			sent.push(key);
			const error = errors.shift();
			if (error !== undefined) throw error;
			keys.add(key);
		},
		useKey: async (key: string) => (primary = key),
		removeKey: async (key: string) => keys.delete(key),
		keyrings: async () => [
			{ NumNodes: 1, Keys: Object.fromEntries([...keys].map((key) => [key, 1])), PrimaryKeys: { [primary]: 1 } },
		],
	};
	const client = {
		operator,
		membership: { agents, createGossipKey: async () => ({ Reference: `reference ${++created}` }) },
		agent: { self: async () => ({ Config: { Datacenter: "dc1", Server: false } }), members: async () => members },
		catalog: { datacenters: async () => ["dc1", "dc2"] },
	};
	const ended = replaceGossipKey(client as unknown as Client).catch((error: unknown) => error);

	// Running all timers would never end if another file of this worker has left a repeating one.
	await vi.advanceTimersByTimeAsync(60_000);
	return { result: await ended, keys: [...keys], exposed: sent.filter((key) => !key.startsWith("reference")) };
}

it("sends the key by gossip if the cluster cannot hand it out in another way", async () => {
	const agents = () => Promise.reject(new HttpStatusError(404, "not created with disco cluster init", "x"));
	const { result, keys, exposed } = await runReplacement({ agents });
	expect(result).toContain("this cluster was not created with disco cluster init");
	expect(keys).toEqual(exposed);
});

it("names the members that cannot fetch a key, also in other datacenters", async () => {
	const members = [
		present,
		member("b", "1.14.4:dae670fe"),
		member("c", "1.14.4:dae670fe"),
		member("off", "1.14.4:dae670fe", 4),
	];
	const agents = async (options?: object) => (options === undefined ? [] : [{ Node: "far", ID: "far", Consul: true }]);
	expect((await runReplacement({ members, agents })).result).toMatch(/run Consul: b, c, far\.$/);
});

it("ignores the version that a removed agent claims", async () => {
	const agents = async () => [{ Node: "b", ID: "b", Removed: true }];
	const members = [present, member("b", "1.14.4:dae670fe")];
	expect(await runReplacement({ members, agents })).toEqual({ result: undefined, keys: ["reference 1"], exposed: [] });
});

it("creates another key if the leader has changed", async () => {
	const errors = [new HttpStatusError(500, "the leader does not have this gossip key", "x")];
	expect(await runReplacement({ errors })).toEqual({ result: undefined, keys: ["reference 2"], exposed: [] });
});

it.each(["No cluster leader", "key size must be 16, 24 or 32 bytes", "rpc: can't find method"])(
	"does not send the key by gossip after the error %j",
	async (text) => {
		const error = new HttpStatusError(500, text, "x");
		expect(await runReplacement({ errors: Array<Error>(20).fill(error) })).toEqual({
			result: error,
			keys: ["old"],
			exposed: [],
		});
		expect(await runReplacement({ agents: () => Promise.reject(error) })).toEqual({
			result: error,
			keys: ["old"],
			exposed: [],
		});
	},
);
