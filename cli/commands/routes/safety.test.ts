import { expect, it } from "vitest";
import { ownedAddress, placeName } from "../../../balancer/routes/ownership.ts";
import { ownerKey, readOwners } from "../../../balancer/sources/owner-records.ts";
import { openTerminal, success } from "../../testing/terminal.ts";
import { releasePrimaries, removeVacantRoute } from "./owners.ts";

const owner = {
	Service: "db",
	Address: "tcp://db.internal:5432",
	Project: "shop",
	Primary: { Node: "m1", Name: "db-1", IsContainer: true },
};
const key = ownerKey(placeName(ownedAddress(owner)));

it.each([
	["m1", false, 0],
	["m1", true, 1],
	["m2", false, 1],
])("the removal of %s, with a concurrent move (%s), leaves %i names of m1", async (node, isMoved, count) => {
	const { client, direct, before } = await openTerminal();
	await direct.kv.put(key, JSON.stringify(owner));
	if (isMoved) before(`DELETE /v1/kv/${key}`, () => direct.kv.put(key, JSON.stringify({ ...owner, Service: "db2" })));

	const released: string[] = [];
	await releasePrimaries(
		client,
		(each) => each === node,
		(address) => released.push(address),
	);
	expect(await readOwners(direct)).toHaveLength(count);
	expect(released).toEqual(count === 0 ? [owner.Address] : []);
});

it("an address stays with its owner unless a balancer reports it as vacant", async () => {
	const { client } = await openTerminal();
	await client.kv.put(key, JSON.stringify(owner));

	expect(await removeVacantRoute(client, ownedAddress({ Service: "db", Address: owner.Address }), undefined)).toBe(
		false,
	);
});

it("an import writes only without -dry", async () => {
	const { disco, home, writes } = await openTerminal();
	home.write("dynamic.yml", "http: {middlewares: {office: {ipAllowList: {sourceRange: [10.0.0.0/8]}}}}");

	expect(await disco("routes import traefik -dry ~/dynamic.yml")).toEqual(success);
	expect(writes).toEqual([]);
	await disco("routes import traefik ~/dynamic.yml");
	expect(writes).toEqual(["PUT /v1/txn"]);
});
