import { expect, it } from "vitest";
import type { Client } from "../../../client/index.ts";
import { parseRouteAddress, routeKeys } from "../../../protocol/routes/index.ts";
import { removeVacantRoute } from "./owners.ts";

const site = "https://shop.example.com";
const database = "tcp://db.internal:5432";
const pinned = (Project: string, Node: string) => ({ Address: database, Project, Primary: { Node, Name: "db-1" } });

const pairs = Object.entries({
	"blog.example.com": { Address: "https://blog.example.com" },
	"shop.example.com": { Address: site },
	"db.internal@a:5432": pinned("a", "m1"),
	"db.internal@b:5432": pinned("b", "m2"),
	"db.internal@c:5432": pinned("c", "m1"),
	"old.example.com": { Address: "old.example.com", Rivals: ["staging"], HasExpired: true },
}).map(([place, owner], at) => ({
	Key: routeKeys.owners + place,
	Value: btoa(JSON.stringify({ Service: "app", ...owner })),
	ModifyIndex: 10 + at,
}));

/** Returns a client whose deletions have these results, and then succeed. Without routes, the status is unavailable. */
function cluster(Routes: readonly object[] | undefined, ...results: (boolean | Error)[]) {
	const deleted: string[] = [];
	const kv = {
		list: async () => ({ value: pairs }),
		async delete(key: string, { cas }: { cas: number }) {
			deleted.push(`${key.replace(routeKeys.owners, "")} at ${cas}`);
			const result = results.shift() ?? true;
			if (result instanceof Error) throw result;
			return result;
		},
	};
	const verdict = async ({ routes }: { routes?: boolean }) => Routes && { Problems: [], ...(routes && { Routes }) };
	return { client: { kv, status: { verdict } } as unknown as Client, deleted };
}

const route = (Address: string, Total: number, Project?: string) => ({ Address, Total, Project });
const vacantDatabases = [route(database, 0, "a"), route(database, 0, "b")];

it.each([
	["removes a route without instances", site, undefined, [route("", 0), route(site, 0)], ["shop.example.com at 11"]],
	["ignores the scheme", "http://shop.example.com", undefined, [route(site, 0)], ["shop.example.com at 11"]],
	["keeps a route with an instance", site, undefined, [route(site, 1), route("https://blog.example.com", 0)], []],
	["keeps a route that no balancer reports", site, undefined, [], []],
	["frees an expired address for its rivals", "old.example.com", undefined, [], ["old.example.com at 15"]],
	["needs no status for an unknown address", "https://new.example.com", undefined, undefined, []],
	["removes only the chosen project's name", database, "b", vacantDatabases, ["db.internal@b:5432 at 13"]],
	["keeps the names of other projects", database, "c", vacantDatabases, []],
	[
		"keeps the name of a project whose database runs",
		database,
		undefined,
		[route(database, 1, "a"), route(database, 0, "b")],
		["db.internal@b:5432 at 13"],
	],
])("a removal %s", async (_, address, project, routes, expected) => {
	const { client, deleted } = cluster(routes);
	expect(await removeVacantRoute(client, parseRouteAddress(address), project)).toBe(expected.length > 0);
	expect(deleted).toEqual(expected);
});

it("a removal does not guess among projects", async () => {
	const { client, deleted } = cluster(vacantDatabases);
	await expect(removeVacantRoute(client, parseRouteAddress(database), undefined)).rejects.toMatchObject({
		code: "ROUTE_AMBIGUOUS",
		message: expect.stringContaining("a, b"),
	});
	expect(deleted).toEqual([]);
});

it("a removal fails if the record has changed in the meantime", async () => {
	const { client } = cluster([route(site, 0)], false);
	expect(await removeVacantRoute(client, parseRouteAddress(site), undefined)).toBe(false);
});
