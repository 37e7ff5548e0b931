import { describe, expect, it } from "vitest";
import { withoutPause } from "../../../../lib/async/steps.ts";
import { errorCode, errorMessage } from "../../../../lib/errors.ts";
import { createCa } from "../../../../lib/x509/index.ts";
import {
	bytes,
	checkContent,
	registration,
	serviceContent,
	startServer,
	write,
} from "../../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../../endpoints/endpoints.ts";
import { dryRun } from "../../../endpoints/guarded-endpoints.ts";
import { encodeCommand } from "../../../fsm/index.ts";
import {
	type Authorizer,
	allowAll,
	compilePermissions,
	explainNeed,
	formatRule,
	type Need,
	namedResources,
	type Permissions,
	parsePolicy,
	type RuleContent,
	smallestPolicy,
	unnamedResources,
} from "../../policy/index.ts";
import { guardEndpoints } from "./guard-endpoints.ts";
import { rules } from "./rules.ts";
import { coordinate, methodSamples, query, type SampleIds } from "./testing/method-samples.ts";

// Each method is called with exactly the permissions that it checks, and then with each of them missing in turn.

type Method = (...asked: unknown[]) => unknown;

const authority = createCa({ commonName: "disco dc1" }, { days: 1, nowMs: 0 }).certificate;
const admitted = {
	...({ nodeId: "id-1", node: "n1", kind: "client", keyHash: "", tokenId: "" } as const),
	admittedMs: 0,
	expiresMs: 0,
	accessorIds: [],
	isRemoved: false,
};

/** Starts a server whose state has records of every kind. */
async function start() {
	const { endpoints: own, clock, store, log } = await startServer();
	for (const name of ["web", "db", "api"]) {
		const checks = [checkContent(name, { serviceId: name, serviceName: name })];
		await own.catalog.register(registration("n1", { service: serviceContent(name), checks }), write);
	}

	await own.kv.keepHistory([{ prefix: "a/", revisionsMax: 3 }], write);
	for (const key of ["a/1", "a/b/2", "b"]) {
		await own.kv.write({ operation: "set", key, value: bytes("1"), flags: 0n }, write);
	}
	const unreadable = { operation: "set", key: "z", value: bytes("1"), flags: 0n, secret: true } as const;
	await log.propose(encodeCommand({ kind: "kv", write: unreadable }));

	const request = { name: "", node: "n1", behavior: "", lockDelayMs: 0, ttl: "", nodeChecks: [], serviceChecks: [] };
	const session = await own.session.create(request, write);
	const ids: SampleIds = { session, query: await own.query.create({ ...query, name: "stored", token: "t" }, write) };
	await own.event.fire({ name: "deploy", payload: bytes(""), nodeFilter: "", serviceFilter: "", tagFilter: "" }, write);

	const reported = { Clients: [{ Use: { Kind: "service", Name: "web" } }], Tools: [{ Name: "disco-template" }] };
	await own.tools.report("n1", JSON.stringify(reported), write);
	await own.coordinate.update({ node: "n1", segment: "", coordinate }, write);

	const content = { authority, sealedKey: "", domain: "consul" };
	store.enrollmentChange(100, { kind: "create", content });
	store.enrollmentChange(101, { kind: "admit", admission: admitted, usedToken: "" });
	await clock.advanceAsync(2_000);

	return { own: { ...own, operator: { ...own.operator, keyring: async () => [] } }, store, ids };
}

const all = () => () => true;
const filters = {
	node: all,
	service: all,
	check: all,
	nodeInfo: all,
	catalogService: all,
	instance: all,
	listedService: all,
};

/** Returns the outcome of a call with these permissions: its result or its error. */
async function outcome(family: keyof Endpoints, name: string, permissions: Authorizer): Promise<unknown> {
	const { own, store: state, ids } = await start();
	const guarded = guardEndpoints<Endpoints>(own, {
		permissions: { getPermissions: () => ({ accessorId: "a", permissions }) },
		datacenter: "dc1",
		state,
		filters,
		keyListPolicy: true,
	});
	const samples = methodSamples(ids) as unknown as Record<string, Record<string, unknown[]>>;
	const method = (guarded[family] as unknown as Record<string, Method>)[name] as Method;

	try {
		const result = await method(...(samples[family]?.[name] ?? []));
		return name === "save" ? "an archive" : result;
	} catch (error) {
		return [errorCode(error), errorMessage(error)];
	}
}

/** Allows everything, and records which permissions are checked. */
function recorder(): Authorizer & { readonly needs: Need[] } {
	const needs = new Map<string, Need>();
	const note = (need: Need) => {
		needs.set(JSON.stringify(need), need);
		return true;
	};
	return {
		allows: ({ resource, access }, name) => note({ permission: { resource, access }, name }),
		allowsTree: (name) => note({ permission: "tree", name }),
		get needs() {
			return [...needs.values()];
		},
	};
}

function permissionsFrom(words: readonly RuleContent[]): Permissions {
	return compilePermissions([parsePolicy(words.map((rule) => formatRule(rule)).join("\n"), "")], "deny");
}

function resourceOf({ permission }: Need): string {
	return permission === "tree" ? "key" : permission.resource;
}

const everything: readonly RuleContent[] = [
	...namedResources.map((resource) => ({ resource, match: "prefix", name: "", level: "write" }) as const),
	...unnamedResources.map((resource) => ({ resource, match: "whole", name: "", level: "write" }) as const),
];

const methods = (Object.keys(rules) as (keyof Endpoints)[]).flatMap((family) =>
	family === "acl" ? [] : Object.entries<object>(rules[family]).map(([name, rule]) => ({ family, name, rule })),
);

describe("each method", () => {
	it.each(methods.filter(({ rule }) => !("exemptBecause" in rule)))(
		"$family $name needs all that it asks for",
		async ({ family, name }) => {
			const asked = recorder();
			const full = await outcome(family, name, asked);
			expect(full).toEqual(await outcome(family, name, allowAll));
			expect(asked.needs).not.toEqual([]);

			// The smallest policy is enough.
			expect(await outcome(family, name, permissionsFrom(smallestPolicy([], "deny", asked.needs)))).toEqual(full);

			for (const need of asked.needs) {
				// With one permission missing, the outcome differs: the call is denied, or its result contains less.
				const resource = resourceOf(need);
				// `acl:write` also shows all prepared queries.
				const hasSubstitute = resource === "query" && ["get", "explain", "list"].includes(name);
				const others = asked.needs.filter((each) => each !== need && !(hasSubstitute && resourceOf(each) === "acl"));
				const without = permissionsFrom(smallestPolicy([], "deny", others));
				if (explainNeed(without, need).allowed) continue;
				expect(await outcome(family, name, without), JSON.stringify(need)).not.toEqual(full);
				// No other permission can replace it, except that a node's permission also allows removing its services.
				if (name === "deregister") continue;
				const denied = everything.filter(
					(rule) => rule.resource !== resource && !(hasSubstitute && rule.resource === "acl"),
				);
				expect(await outcome(family, name, permissionsFrom(denied)), JSON.stringify(need)).not.toEqual(full);
			}
		},
	);

	it("that is open says why", () => {
		const open = methods.flatMap(({ rule }) => ("exemptBecause" in rule ? [rule.exemptBecause] : []));
		expect(open.every((reason) => typeof reason === "string" && reason.length > 10)).toBe(true);
	});
});

describe("a dry run", () => {
	it("checks the same permissions, serves reads, and writes nothing", async () => {
		const { own, store: state, ids } = await start();
		const parts = { datacenter: "dc1", state, filters, keyListPolicy: false };
		const guarded = guardEndpoints(own, {
			...parts,
			permissions: { getPermissions: () => ({ accessorId: "a", permissions: allowAll }) },
		});
		const before = JSON.stringify([
			withoutPause(state.kvList("")).index,
			state.nodes(),
			state.sessions(),
			state.preparedQueries(),
		]);
		const samples = methodSamples(ids) as unknown as Record<string, Record<string, unknown>>;

		for (const { family, name } of methods) {
			const asked = samples[family]?.[name];
			if (!Array.isArray(asked)) continue;
			const permissions = recorder();
			const dry = dryRun(guarded, permissions)?.[family] as unknown as Record<string, Method>;
			const method = dry[name] as Method;
			await Promise.resolve(method(...(asked as unknown[]))).catch((error: unknown) => {
				expect(errorCode(error), `${family}.${name}`).toBe("DRY_RUN");
			});
			// The stored query is executed with its own token.
			if (name !== "execute") expect(permissions.needs, `${family}.${name}`).not.toEqual([]);
		}

		expect(
			JSON.stringify([withoutPause(state.kvList("")).index, state.nodes(), state.sessions(), state.preparedQueries()]),
		).toBe(before);
	});
});
