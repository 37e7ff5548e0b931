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

const waiting = { ...owner, Standbys: ["db-1@m2"], IsPrimaryRemoved: true };
const withStandby = { ...owner, Standbys: ["db-1@m2"] };
const moved = { ...owner, Primary: { ...owner.Primary, Node: "m2" } };

it.each([
	["frees a name without standbys", "m1", owner, undefined, []],
	["keeps a name from its standbys", "m1", withStandby, undefined, [waiting]],
	["notices a standby that is recorded meanwhile", "m1", owner, withStandby, [waiting]],
	["leaves a name that is moved meanwhile", "m1", owner, moved, [moved]],
	["leaves the names of other machines", "m2", owner, undefined, [owner]],
])("the removal of a machine %s", async (_, node, stored, concurrent, expected) => {
	const { client, direct, before } = await openTerminal();
	await direct.kv.put(key, JSON.stringify(stored));
	if (concurrent) before(`DELETE /v1/kv/${key}`, () => direct.kv.put(key, JSON.stringify(concurrent)));

	const reported: string[] = [];
	await releasePrimaries(client, node, (address) => reported.push(address));
	expect((await readOwners(direct)).map((record) => record.owner)).toEqual(expected);
	expect(reported).toEqual(expected[0] === waiting ? [owner.Address] : []);
});

it("the removal of a machine keeps a name from a running instance that no balancer has recorded", async () => {
	const { client } = await openTerminal();
	await client.kv.put(key, JSON.stringify(owner));
	const Service = { ID: "m2:db-1:5432", Service: "db", Meta: { disco_container: "m2:db-1" } };
	await client.catalog.register({ Node: "m2", Address: "10.0.0.2", Service });

	await releasePrimaries(client, "m1", () => {});
	expect((await readOwners(client)).map((record) => record.owner)).toEqual([waiting]);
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
