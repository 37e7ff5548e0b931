import { expect, it, onTestFinished, vi } from "vitest";
import type { Client } from "../../client/index.ts";
import { nodeClock as clock, nodeRandom as random } from "../../lib/node/index.ts";
import { routeKeys } from "../../protocol/routes/keys.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";
import { readOwners } from "./owner-records.ts";
import { StoredRecords } from "./records.ts";

/** Follows the records with a token that may not read all keys of this prefix. */
async function followWithout(hidden: string) {
	const { client: real } = await startEmbeddedAgent();
	const list: Client["kv"]["list"] = async (prefix, options) => ({
		...(await real.kv.list(prefix, options)),
		...(prefix === hidden && { filteredByAcls: true }),
	});
	const client = { ...real, kv: { ...real.kv, list } };

	const stop = new AbortController();
	const onError = vi.fn();
	const stored = new StoredRecords({
		client,
		clock,
		random,
		waitMs: 60_000,
		signal: stop.signal,
		onChange() {},
		onError,
	});
	const running = stored.run();
	onTestFinished(async () => {
		stop.abort();
		await running;
	});
	return { stored, onError, client };
}

it.each([routeKeys.reserved, routeKeys.owners])("hidden keys in %s do not make an address free", async (prefix) => {
	const { stored, onError } = await followWithout(prefix);

	await expect.poll(() => onError).toHaveBeenCalledWith(prefix, expect.stringContaining("key:read"));
	expect(stored.records).toBeUndefined();
});

it("a default set that may be hidden disables the routes", async () => {
	const { stored } = await followWithout(routeKeys.options);

	await expect.poll(() => stored.records?.sets.get("default")).toMatch(/^problem=/);
});

it("stores the rivals of an owner, and treats its route as expired even before that is stored", async () => {
	const { stored, client } = await followWithout("nothing");
	const owner = { Service: "shop", Address: "a.test" };
	const contested = { ...owner, Rivals: ["staging"] };
	const current = () => stored.records?.owners.get("a.test");
	await expect.poll(() => stored.records).toBeDefined();

	for (const each of [owner, contested]) {
		stored.recordOwners(new Map([["a.test", each]]));
		await expect.poll(current).toEqual(each);
	}

	const expired = { ...contested, HasExpired: true } as const;
	stored.recordOwners(new Map([["a.test", expired]]));
	expect(current()).toEqual(expired);
	await expect.poll(() => readOwners(client)).toMatchObject([{ owner: expired }]);
});
