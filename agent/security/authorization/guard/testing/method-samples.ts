import type { Endpoints } from "../../../../endpoints/endpoints.ts";
import type { ReadOptions } from "../../../../endpoints/options.ts";
import { checkContent, queryService, registration, serviceContent } from "../../../../state/testing/records.ts";

type Methods<Family extends keyof Endpoints> = Required<NonNullable<Endpoints[Family]>>;
type Arguments<Method> = Method extends (...args: infer Parameters) => unknown ? Parameters : never;

/** Sample arguments for each method. A string instead of arguments gives the reason why tests skip the method. */
type Samples = {
	readonly [Family in Exclude<keyof Endpoints, "acl">]-?: {
		readonly [Name in keyof Methods<Family>]: Arguments<Methods<Family>[Name]> | string;
	};
};

/** The IDs of records that exist in the test's state. */
export interface SampleIds {
	readonly session: string;
	readonly query: string;
}

const read: ReadOptions = { datacenter: "", token: "", consistency: "default", minIndex: 0, maxWaitMs: 10_000 };
const write = { datacenter: "", token: "" };
const bytes = (text: string) => new TextEncoder().encode(text);
const template = { type: "", regexp: "", removeEmptyTags: false };
export const query = { name: "shop", session: "", token: "", template, service: queryService("web"), dnsTtl: "" };

/** Yields an invalid snapshot archive, so that a restore that is allowed still changes nothing. */
async function* archive() {
	yield bytes("no archive");
}

/**
 * Returns sample arguments for each endpoint method, with which tests check the authorization rules. A missing method
 * is a compile error.
 */
export function methodSamples(ids: SampleIds): Samples {
	const needsNoPermission = "it needs no permission";
	return {
		catalog: {
			register: [
				registration("n1", {
					address: "10.0.0.2",
					service: serviceContent("web", { id: "db" }),
					checks: [checkContent("c1"), checkContent("c2", { serviceId: "api", serviceName: "api" })],
				}),
				write,
			],
			deregister: [{ node: "n1", serviceId: "web" }, write],
			datacenters: needsNoPermission,
			nodes: [read],
			services: [read],
			service: ["web", read],
			node: ["n1", read],
		},
		health: {
			node: ["n1", read],
			checks: ["web", read],
			service: ["web", read],
			state: ["any", read],
			byAddress: ["10.0.0.1", read],
		},
		kv: {
			write: [{ operation: "set", key: "a/1", value: bytes("2"), flags: 0n }, write],
			get: ["a/1", read],
			list: ["a/", read],
			keys: ["", "", read],
			page: [{ prefix: "a/", search: "", inValues: false, after: "", limit: 10 }, read],
			change: [
				{ kind: "copy", from: "a/", isPrefix: true, to: "c/", isMove: true, overwrites: false },
				{ ...write, isDryRun: false },
			],
			history: ["a/1", read],
			historyKeys: ["a/", read],
			unreadable: [read],
			keepHistory: [[{ prefix: "a/", revisionsMax: 3 }], write],
		},
		status: { leader: needsNoPermission, peers: needsNoPermission },
		session: {
			create: [
				{ name: "", node: "n1", behavior: "", lockDelayMs: 0, ttl: "", nodeChecks: [], serviceChecks: [] },
				write,
			],
			destroy: [ids.session, write],
			renew: [ids.session, write],
			get: [ids.session, read],
			list: [read],
			node: ["n1", read],
			locks: [read],
			nodeChecksOf: needsNoPermission,
		},
		txn: {
			run: [
				[
					{ kind: "kv", verb: "get-tree", key: "a/", value: bytes(""), flags: 0n, index: 0, session: "" },
					{ kind: "kv", verb: "set", key: "b", value: bytes("1"), flags: 0n, index: 0, session: "" },
					{ kind: "service", verb: "set", node: "n1", service: serviceContent("web", { id: "db" }), index: 0 },
				],
				read,
			],
		},
		query: {
			create: [query, write],
			update: [{ ...query, id: ids.query, name: "shop2" }, write],
			delete: [ids.query, write],
			get: [ids.query, read],
			list: [read],
			execute: ["stored", { agentNode: "n1" }, read],
			instances: [queryService("web"), 0, read],
			explain: ["stored", read],
		},
		coordinate: {
			update: [{ node: "n1", segment: "", coordinate }, write],
			nodes: [read],
			node: ["n1", read],
			datacenters: needsNoPermission,
			sortNear: needsNoPermission,
		},
		event: {
			fire: [{ name: "deploy", payload: bytes(""), nodeFilter: "", serviceFilter: "", tagFilter: "" }, write],
			list: [{}, { token: "t", index: 0n, maxWaitMs: 0 }],
			receive: needsNoPermission,
		},
		operator: {
			keyring: [{ operation: "list-keys", relayFactor: 0, localOnly: true, isForwarded: false }, write],
			raftConfiguration: [read],
			removePeer: [{ id: "unknown" }, write],
			transferLeadership: ["unknown", write],
			autopilotConfiguration: [read],
			setAutopilotConfiguration: [{}, undefined, write],
			autopilotHealth: [read],
			usage: [read],
		},
		snapshot: { save: [read], restore: [archive(), write] },
		internal: {
			serviceChanges: [0, read],
			serviceDump: [read],
			serviceSummaries: [read],
			nodeDump: [read],
			nodeSummaries: [read],
			nodeInfo: ["n1", read],
			catalogOverview: [read],
		},
		enrollment: {
			createToken: [{ kind: "client", ttlMs: 60_000, uses: 1, node: "" }, write],
			tokens: [write],
			deleteToken: ["01abcdef", write],
			agents: [write],
			admit: needsNoPermission,
			authority: [write],
			rotateAuthority: [false, write],
			follow: [{ nodeId: "id-1", node: "n1", trusts: [], signerId: "", publicKey: "" }, read],
			admitConsul: [{ node: "n1", publicKey: "" }, write],
			stage: [write],
			changeStage: [{ direction: "next", isForced: false }, write],
			remove: ["n1", write],
			replaceRoutesKey: ["", write],
			createGossipKey: [write],
			gossipKey: ["n1", "", write],
		},
		agents: {
			act: ["n1", { kind: "deregister", serviceId: "web", enable: false, reason: "" }, write],
			take: ["n1", write],
			report: ["n1", { id: "unknown", code: "", message: "" }, write],
		},
		timeline: { changes: [{ limit: 10 }, read] },
		tools: {
			report: ["n1", '{"Clients":[],"Tools":[]}', write],
			consumers: [{ Kind: "service", Name: "web" }, read],
			list: [read],
			requests: [{ Address: "", Route: "", After: "", Follow: false, Limit: 10 }, read],
			traffic: [{ Routes: [], Services: ["web"], View: "counts" }, read],
			balancerTurn: ["n1", { Balancer: "b" }, { ...read, maxWaitMs: 0 }],
			traces: [{ service: "web", limit: 10 }, read],
		},
		authority: {
			roots: needsNoPermission,
			signService: [{ service: "web", publicKey: "no key" }, write],
			signAgent: [{ node: "n1", publicKey: "no key", dnsNames: [], ipAddresses: [] }, write],
		},
	};
}

export const coordinate = { vec: [0, 0, 0, 0, 0, 0, 0, 0], error: 1, adjustment: 0, height: 0.1 };
