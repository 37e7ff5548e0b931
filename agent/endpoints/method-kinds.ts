import type { Endpoints, ReadOptions, WriteOptions } from "./endpoints.ts";

/**
 * Says which agent handles a method, and whether a caller may retry it.
 *
 * - `here`: the agent that received the call handles it locally.
 * - `read`: the leader handles it, or any server if the caller accepts stale data. A read may be retried at any time.
 * - `write`: the leader handles it. A write is retried only if it definitely was not executed.
 * - `write once`: like `write`, but never retried, because its argument is a stream.
 * - `transaction`: like `read` if no operation writes, otherwise like `write`.
 */
export type MethodKind = "here" | "read" | "write" | "write once" | "transaction";

/**
 * The type of an asynchronous method's last parameter. It is undefined for synchronous methods, which cannot call
 * another agent.
 */
type LastParameter<Method> = Method extends (...parameters: [...infer _, infer Last]) => Promise<unknown>
	? Last
	: undefined;

/**
 * The kinds that a method may be declared with, depending on whether its last parameter is `ReadOptions` or
 * `WriteOptions`.
 */
type AllowedKinds<Method> =
	LastParameter<Method> extends ReadOptions
		? "read" | "transaction"
		: LastParameter<Method> extends WriteOptions
			? "write" | "write once" | "here"
			: "here";

/**
 * Families that are not routed to a datacenter or leader: events travel by gossip, and each server reports its own
 * status.
 */
type LocalFamily = "event" | "status";
export type RoutedFamily = Exclude<keyof Endpoints, LocalFamily>;

type Kinds = {
	readonly [Family in RoutedFamily]: {
		readonly [Method in keyof Required<NonNullable<Endpoints[Family]>>]: AllowedKinds<
			Required<NonNullable<Endpoints[Family]>>[Method]
		>;
	};
};

/** The kind of every method that another server can handle. Omitting a method is a compile error. */
const methodKinds = {
	catalog: {
		register: "write",
		deregister: "write",
		datacenters: "here",
		nodes: "read",
		services: "read",
		service: "read",
		node: "read",
	},
	health: { node: "read", checks: "read", service: "read", state: "read", byAddress: "read" },
	kv: {
		write: "write",
		get: "read",
		list: "read",
		keys: "read",
		page: "read",
		change: "write",
		history: "read",
		historyKeys: "read",
		unreadable: "read",
		keepHistory: "write",
	},
	session: {
		create: "write",
		destroy: "write",
		renew: "write",
		get: "read",
		list: "read",
		node: "read",
		locks: "read",
		nodeChecksOf: "here",
	},
	txn: { run: "transaction" },
	query: {
		create: "write",
		update: "write",
		delete: "write",
		get: "read",
		list: "read",
		execute: "read",
		instances: "read",
		explain: "read",
	},
	coordinate: { update: "write", nodes: "read", node: "read", datacenters: "here", sortNear: "here" },
	operator: {
		// Any server can handle this itself, because every server can reach all gossip pools.
		keyring: "here",
		raftConfiguration: "read",
		removePeer: "write",
		transferLeadership: "write",
		autopilotConfiguration: "read",
		setAutopilotConfiguration: "write",
		autopilotHealth: "read",
		usage: "read",
	},
	internal: {
		serviceChanges: "read",
		serviceDump: "read",
		serviceSummaries: "read",
		nodeDump: "read",
		nodeSummaries: "read",
		nodeInfo: "read",
		catalogOverview: "read",
	},
	timeline: { changes: "read" },
	authority: { roots: "read", signService: "write", signAgent: "write" },
	agents: { act: "write", take: "write", report: "write" },
	tools: {
		report: "write",
		consumers: "read",
		list: "read",
		traces: "read",
		requests: "read",
		traffic: "read",
		balancerTurn: "read",
	},
	// Only `follow` is a blocking read. The other methods take `WriteOptions`, so they count as writes even if they
	// change nothing.
	enrollment: {
		createToken: "write",
		tokens: "write",
		deleteToken: "write",
		agents: "write",
		admit: "write",
		admitConsul: "write",
		follow: "read",
		stage: "write",
		changeStage: "write",
		authority: "write",
		rotateAuthority: "write",
		remove: "write",
		replaceRoutesKey: "write",
		createGossipKey: "write",
		gossipKey: "write",
	},
	snapshot: { save: "read", restore: "write once" },
	acl: {
		bootstrap: "write",
		replication: "read",
		policy: "read",
		policies: "read",
		setPolicy: "write",
		deletePolicy: "write",
		role: "read",
		roles: "read",
		setRole: "write",
		deleteRole: "write",
		token: "read",
		ownToken: "read",
		expandedToken: "read",
		tokens: "read",
		setToken: "write",
		cloneToken: "write",
		deleteToken: "write",
		authMethod: "read",
		authMethods: "read",
		setAuthMethod: "write",
		deleteAuthMethod: "write",
		bindingRule: "read",
		bindingRules: "read",
		setBindingRule: "write",
		deleteBindingRule: "write",
		login: "write",
		logout: "write",
		reportUses: "write",
		uses: "read",
	},
} as const satisfies Kinds;

/** Returns the kind of a method, or undefined if its family is not routed. */
export function findMethodKind(family: keyof Endpoints, method: string): MethodKind | undefined {
	const kinds: Readonly<Record<string, Readonly<Record<string, MethodKind>>>> = methodKinds;
	return kinds[family]?.[method];
}

/** Returns the names of a family's methods. */
export function methodNames(family: RoutedFamily): readonly string[] {
	return Object.keys(methodKinds[family]);
}

/** A method whose parameters are passed on unchanged. */
export type AnyMethod = (...parameters: unknown[]) => unknown;

/** Returns one particular method of the given endpoints, if they have it. */
export type MethodFinder = (endpoints: Endpoints) => AnyMethod | undefined;

/**
 * Returns a copy of the endpoints in which every method whose kind is not `here` is wrapped. `wrap` receives the
 * method, its kind, and `find`, which looks up the same method in another set of endpoints.
 */
export function wrapMethods<Wrapped extends Endpoints>(
	endpoints: Wrapped,
	wrap: (method: AnyMethod, kind: Exclude<MethodKind, "here">, find: MethodFinder) => AnyMethod,
): Wrapped {
	const wrapped = Object.entries(methodKinds).flatMap(([family, kinds]) => {
		const familyMethods = endpoints[family as RoutedFamily] as Readonly<Record<string, AnyMethod>> | undefined;
		if (familyMethods === undefined) return [];

		const methods = Object.entries<MethodKind>(kinds).flatMap(([name, kind]) => {
			const method = familyMethods[name];
			if (method === undefined || kind === "here") return [];

			const find: MethodFinder = (otherEndpoints) =>
				(otherEndpoints[family as RoutedFamily] as Readonly<Record<string, AnyMethod>> | undefined)?.[name];
			return [[name, wrap(method, kind, find)]];
		});

		return [[family, { ...familyMethods, ...Object.fromEntries(methods) }]];
	});

	return { ...endpoints, ...Object.fromEntries(wrapped) };
}
