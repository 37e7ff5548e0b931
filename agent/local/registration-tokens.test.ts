import { describe, expect, it } from "vitest";
import { DiscoError } from "../../lib/errors.ts";
import type { Endpoints } from "../endpoints/index.ts";
import type { CheckPlan } from "../registration/index.ts";
import { checkContent, serviceContent } from "../state/testing/records.ts";
import { type AgentTokens, noAgentTokens } from "./agent-tokens.ts";
import { createCatalogWriter, type PresentUnit } from "./catalog-writer.ts";
import { nodeUnit } from "./desired-unit.ts";
import { createRegistrationTable } from "./registration-table.ts";

const identity = { id: "", node: "n1", address: "10.0.0.1", datacenter: "dc1", taggedAddresses: {}, meta: {} };

const tokens: AgentTokens = {
	...noAgentTokens,
	forRequests: () => "default",
	forAgent: () => "agent",
	forFileRegistrations: () => "file",
};

/** Writes to a fake catalog that only records each request and its token. Tokens in `refused` have no permissions. */
function setUp(agentTokens = tokens) {
	const writes: string[] = [];
	const refused = new Set<string>();

	const response = async (token: string, what: string) => {
		writes.push(`${token}: ${what}`);
		if (refused.has(token)) throw new DiscoError("PERMISSION_DENIED", "Permission denied");
	};

	const endpoints = {
		catalog: {
			register: ({ service, checks, skipNodeUpdate }, { token }) =>
				response(
					token,
					[...(skipNodeUpdate ? [] : ["node"]), service?.id ?? [], checks.map(({ checkId }) => checkId)]
						.flat(2)
						.join(" "),
				),
			deregister: (what, { token }) => response(token, `remove ${"serviceId" in what ? what.serviceId : ""}`),
		} as Partial<Endpoints["catalog"]>,
	} as Endpoints;
	const table = createRegistrationTable();
	const writer = createCatalogWriter({
		identity,
		own: undefined,
		table,
		endpoints,
		tokens: agentTokens,
		isOutputDelayed: () => false,
	});
	const addService = (id: string, token: string, source: "api" | "file" = "api") =>
		table.setService({ content: serviceContent(id), token, source });

	const addCheck = (id: string, serviceId: string, token: string) => {
		const current = checkContent(id, { serviceId });
		table.setCheck({ registered: { kind: "ttl", content: current } as CheckPlan, current, token, source: "api" });
	};

	return { table, writer, writes, refused, addService, addCheck };
}

const nothing = (): PresentUnit => ({ checks: new Map() });

describe("writes to the catalog", () => {
	it("use the registration's own token, and the agent's for the node", async () => {
		const { writer, writes, addService } = setUp();
		addService("web", "own");
		addService("db", "");
		addService("cache", "", "file");
		for (const unit of [nodeUnit, "web", "db", "cache"]) await writer.write(unit, nothing());
		expect(writes).toEqual(["agent: node", "own: web", "default: db", "file: cache"]);
	});

	it("write the node first if a service's token is used before", async () => {
		const { writer, writes, refused, addService } = setUp();
		addService("web", "own");
		await writer.write("web", nothing());
		expect(writes).toEqual(["agent: node", "own: web"]);

		const other = setUp();
		other.refused.add("agent");
		other.addService("web", "own");
		await other.writer.write("web", nothing());
		await other.writer.write("web", nothing());
		expect(other.writes).toEqual(["agent: node", "own: web", "own: web"]);
		expect(refused.size).toBe(0);
	});

	it("send checks with another token separately, so that they do not get the service's permissions", async () => {
		const { writer, writes, addService, addCheck } = setUp();
		addService("web", "own");
		addCheck("a", "web", "own");
		addCheck("b", "web", "other");
		await writer.write(nodeUnit, nothing());
		const present = nothing();
		await writer.write("web", present);
		expect(writes).toEqual(["agent: node", "own: web a", "other: b"]);
		expect([...present.checks.keys()]).toEqual(["a", "b"]);
	});

	it("remove a service with the token that registered it, or else with the agent's", async () => {
		const { table, writer, writes, refused, addService } = setUp();
		addService("web", "own");
		const present = nothing();
		await writer.write(nodeUnit, nothing());
		await writer.write("web", present);
		table.removeService("web");
		refused.add("own");
		await writer.write("web", present);
		expect(writes.slice(2)).toEqual(["own: remove web", "agent: remove web"]);
		await writer.write("old", { service: serviceContent("old"), checks: new Map() });
		expect(writes.at(-1)).toBe("agent: remove old");
	});

	it("are as few as before if the agent has no tokens", async () => {
		const { writer, writes, addService, addCheck } = setUp(noAgentTokens);
		addService("web", "");
		addCheck("a", "web", "");
		await writer.write("web", nothing());
		expect(writes).toEqual([": node web a"]);
	});
});
