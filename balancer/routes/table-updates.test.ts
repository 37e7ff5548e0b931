import fc from "fast-check";
import { expect, test } from "vitest";
import { type Claim, parseClaims } from "./labels.ts";
import { backendNumbersByKey, buildTable } from "./table.ts";
import { updateTable } from "./table-updates.ts";
import type { RouteTable } from "./types.ts";

const addresses = [
	"a.test",
	"http://a.test",
	"a.test/x",
	"tls://a.test",
	"b.test,c.test",
	"*.b.test",
	"tcp://:5432",
	"?",
];
const step = fc.record({
	slot: fc.nat(5),
	Name: fc.constantFrom("blue", "green"),
	route: fc.option(fc.constantFrom(...addresses), { freq: 3 }),
	labels: fc.constantFrom({}, {}, { route_forward_auth: "login/check" }, { route_auth: "missing" }),
	passedMs: fc.constantFrom(0, 0, 20_000, 700_000),
	stored: fc.constantFrom("nothing", "nothing", "owners", "owners", "other owner", "reservation"),
});

/** Strips everything that depends on the order in which the hosts are built. */
function normalizeTable({ routes, refused, authServices, owners, ...rest }: RouteTable) {
	return {
		...rest,
		routes: Object.fromEntries([...routes].map(([key, route]) => [key, { ...route, number: 0 }])),
		refused: refused.map((claim) => JSON.stringify(claim)).sort(),
		authServices: [...authServices.keys()].sort(),
		owners: [...owners].map(([place, { Service }]) => `${place} ${Service}`).sort(),
	};
}

test("an updated table equals one that is built from all claims", () => {
	const property = fc.property(fc.array(step, { minLength: 25, maxLength: 25 }), (steps) => {
		const slots: (readonly Claim[])[] = [];
		const settings = { kind: "haproxy", tcpPorts: [5432], partials: new Set<string>() } as const;
		const records = { users: new Map(), reserved: new Map(), owners: new Map() };
		let nowMs = 0;
		let updated = updateTable(
			{
				claims: [],
				records: { ...records },
				settings,
				numbers: new Map(),
				backendCount: 0,
				nowMs,
			},
			undefined,
		);
		let last = updated.table;

		for (const [at, { slot, Name, route, labels, passedMs, stored }] of steps.entries()) {
			const place = {
				Node: "n",
				ID: `i${slot}`,
				Name,
				Address: "10.0.0.1",
				Port: 80,
				CreateIndex: at,
				ModifyIndex: at,
			};
			const state = { Status: "passing", Failing: "", Tags: [], Weights: { Passing: 1, Warning: 1 } } as const;
			slots[slot] = route === null ? [] : parseClaims({ ...place, ...state, Meta: { route, ...labels } }, false);
			nowMs += passedMs;
			if (stored === "owners") records.owners = new Map(last.owners);
			if (stored === "other owner") records.owners = new Map([["c.test", { Service: Name, Address: "c.test" }]]);
			if (stored === "reservation") records.reserved = new Map([["b.test", [Name]]]);
			const numbers = backendNumbersByKey(last);
			const input = {
				claims: slots.flat(),
				records: { ...records },
				settings,
				numbers,
				backendCount: last.backendCount,
				nowMs,
			};
			const wanted = buildTable({ ...input, previous: last.routes });
			updated = updateTable(input, updated);
			last = updated.table;
			expect(normalizeTable(last)).toEqual(normalizeTable(wanted));
			// Each key keeps its number, and a new key gets a number that the previous table did not use.
			const both = new Map([...numbers, ...backendNumbersByKey(last)]);
			expect([...numbers].filter(([key, number]) => both.get(key) !== number)).toEqual([]);
			expect(new Set(both.values()).size).toBe(both.size);
		}
	});
	fc.assert(property, { numRuns: 40 });
});
