import fc from "fast-check";
import { expect, test } from "vitest";
import { type Compiled, compile } from "./compile.ts";
import { parseClaims } from "./routes/labels.ts";

const records = { users: new Map(), reserved: new Map(), owners: new Map() };

function inputOf(instances: readonly Record<string, string>[], defaults?: string) {
	const common = { Node: "n", Name: "web", Address: "10.0.0.1", Port: 80, CreateIndex: 1, ModifyIndex: 1 };
	const state = { Status: "passing", Failing: "", Tags: [], Weights: { Passing: 1, Warning: 1 } } as const;
	return {
		claims: instances.flatMap((Meta, at) => parseClaims({ ...common, ...state, ID: `i${at}`, Meta }, false)),
		records: { ...records, sets: new Map(defaults === undefined ? [] : [["default", defaults]]) },
		settings: { kind: "haproxy", tcpPorts: [], partials: new Set<string>() } as const,
		nginxProxyFiles: { paths: {}, hasDirs: false, problem: undefined },
		template: { text: "", builtIn: "" },
		numbers: new Map(),
		backendCount: 0,
		nowMs: 0,
	};
}

const served = ({ table }: Compiled) =>
	new Map([...table.routes].flatMap(([key, route]) => (route.claims.length > 0 ? [[key, route.claims] as const] : [])));

test("the cache never changes the claims of a route", () => {
	const labels = fc.record(
		{
			route: fc.constantFrom("a.example.com", "http://a.example.com", "a.example.com/x,b.example.com", "?"),
			route_allow: fc.constant("lan"),
			route_https_only: fc.constant("true"),
		},
		{ requiredKeys: ["route"] },
	);
	const step = fc.tuple(fc.nat(2), labels, fc.constantFrom(undefined, undefined, undefined, "ALLOW=10.0.0.0/8"));

	fc.assert(
		fc.property(fc.array(step, { minLength: 8 }), (steps) => {
			const instances: Record<string, string>[] = [];
			let compiled: Compiled | undefined;
			for (const [slot, meta, defaults] of steps) {
				instances[slot] = meta;
				compiled = compile(inputOf(instances, defaults), compiled);
				expect(served(compiled)).toEqual(served(compile(inputOf(instances, defaults), undefined)));
			}
		}),
		{ numRuns: 30 },
	);
});

test("an unchanged host keeps its route, although its claims are new objects", () => {
	const first = compile(inputOf([{ route: "a.example.com" }], "ALLOW=lan"), undefined);
	const second = compile(inputOf([{ route: "a.example.com" }, { route: "b.example.com" }], "ALLOW=lan"), first);

	const route = first.table.routes.get("https://a.example.com/");
	expect(route?.options.allow).toBeDefined();
	expect(second.table.routes.get("https://a.example.com/")).toBe(route);
});
