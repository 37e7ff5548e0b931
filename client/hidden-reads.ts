import type { AclAuthorizationRequest } from "../lib/api/index.ts";
import { BoundedMap } from "../lib/collections/bounded-map.ts";
import type { Clock } from "../lib/env/index.ts";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import type { Client } from "./client.ts";
import { isHttpStatus } from "./errors.ts";
import { callOptions, type ReadOptions, type ReadResult } from "./http/read.ts";

/** Client agents use the rights of a token for 30 s by default, while servers already hide entries by its new rights. */
const cachedPermissionsMs = 35_000;
/** Maximum number of reads whose past is kept. */
const readsMax = 20_000;

/** A right to read. It is enough to have it for one of the names; errors show the first one. */
interface Right {
	readonly resource: "service" | "node" | "key";
	readonly names: readonly string[];
}

/** The rights that a read needs. */
interface Needs {
	/** The right for the service or node that the read names. */
	readonly named?: Right;
	/** The right for the entries of the answer. Its first name is the prefix that covers all of them. */
	readonly entries?: Right;
	/** Set if the token only needs the right for the entries that exist, such as the nodes of a service. */
	readonly isIncidental?: true;
}

/** The history of one read. */
interface Past {
	/** An entry of the last answer that had any. A token that may still read it does not need the right for the whole prefix. */
	seen?: string;
	/** Since when the agent hides all entries although it says that the token may read them. */
	hiddenSinceMs?: number;
	wasRefused?: boolean;
}

/**
 * Returns a client whose lists of services, nodes and keys are not empty merely because of the token. If an agent that denies by default sends an
 * empty answer, the client asks whether the token may read it. If not, the read fails with `READ_DENIED`, which names the missing right.
 */
export function refuseHiddenReads(
	client: Client,
	{ hasToken, clock }: { readonly hasToken: boolean; readonly clock: Pick<Clock, "monotonicMs"> },
): Client {
	const pasts = new BoundedMap<string, Past>({ entriesMax: readsMax });

	function pastOf(id: string): Past {
		const past = pasts.get(id) ?? {};
		pasts.set(id, past);
		return past;
	}

	/** Returns why an empty answer cannot be used, or undefined if it can. */
	async function objection(needs: Needs, past: Past, isFiltered: boolean, options: ReadOptions) {
		// Agents say that they have left out entries, but only to callers that send a token.
		const isComplete = hasToken && !isFiltered;
		const { named, entries } = needs;
		const permissions: Right[] = named === undefined ? [] : [named];
		if (entries !== undefined && !(isComplete && needs.isIncidental)) {
			permissions.push({ ...entries, names: past.seen === undefined ? entries.names : [...entries.names, past.seen] });
		}
		const missing = await missingPermissions(client, permissions, isComplete, options);
		if (missing.length > 0) return denialText(missing, hasToken);
		if (!isFiltered || past.seen === undefined) return undefined;
		past.hiddenSinceMs ??= clock.monotonicMs();
		if (clock.monotonicMs() - past.hiddenSinceMs >= cachedPermissionsMs) return undefined;
		return `all entries are now hidden from the token, which may have lost the permission ${permissions.map(rightText).join(" or ")}`;
	}

	/** Sends a read. `firstOf` returns the name of an entry of the answer, or undefined if it is empty. */
	async function checked<Options extends ReadOptions, Value>(
		id: string,
		needs: Needs,
		options: Options,
		read: (options: Options) => Promise<ReadResult<Value>>,
		firstOf: (value: Value) => string | undefined,
	): Promise<ReadResult<Value>> {
		const response = await read(options);
		if (response.deniesByDefault !== true) return response;
		const past = pastOf(`${id} ${options.datacenter ?? ""}`);
		const first = firstOf(response.value);
		if (first !== undefined) {
			Object.assign(past, { seen: first, hiddenSinceMs: undefined, wasRefused: false });
			return response;
		}
		const why = await objection(needs, past, response.filteredByAcls === true, options);
		const { wasRefused = false } = past;
		past.wasRefused = why !== undefined;
		if (why !== undefined) throw new DiscoError("READ_DENIED", why);
		// The token may have got the right between the read and the question.
		return wasRefused ? checked(id, needs, { ...options, index: 0 }, read, firstOf) : response;
	}

	const { health, catalog, kv } = client;
	const instances = <Options extends ReadOptions & { tags?: readonly string[]; passing?: boolean }, Value>(
		kind: string,
		read: (name: string, options?: Options) => Promise<ReadResult<Value>>,
		firstOf: (value: Value) => string | undefined,
	) => {
		return (name: string, options = {} as Options) =>
			checked(
				instancesId(kind, name, options),
				{ named: { resource: "service", names: [name] }, entries: every("node"), isIncidental: true },
				options,
				(how) => read(name, how),
				firstOf,
			);
	};
	return {
		...client,
		health: {
			...health,
			service: instances("health", health.service, (value) => value[0]?.Node.Node),
			// Empty lists in this answer are not checked. Callers read these services again with `service`, which needs their past.
			async services(names, options = {}) {
				const response = await health.services(names, options);
				for (const { Service, Instances } of response.deniesByDefault === true ? response.value : []) {
					const seen = Instances[0]?.Node.Node;
					if (seen !== undefined)
						pasts.set(`${instancesId("health", Service, options)} ${options.datacenter ?? ""}`, { seen });
				}
				return response;
			},
			connect: instances("connect", health.connect, (value) => value?.[0]?.Node.Node),
		},
		catalog: {
			...catalog,
			service: instances("catalog", catalog.service, (value) => value[0]?.Node),
			services: (options = {}) =>
				checked("services", { entries: every("service") }, options, catalog.services, (value) => Object.keys(value)[0]),
			nodes: (options = {}) =>
				checked("nodes", { entries: every("node") }, options, catalog.nodes, (value) => value[0]?.Node),
			node: (name, options = {}) =>
				checked(
					`node ${name}`,
					{ named: { resource: "node", names: [name] } },
					options,
					(how) => catalog.node(name, how),
					(value) => value?.Node.Node,
				),
		},
		kv: {
			...kv,
			list: (prefix, options = {}) =>
				checked(
					`keys ${prefix}`,
					{ entries: keysBelow(prefix) },
					options,
					(how) => kv.list(prefix, how),
					(value) => value[0]?.Key,
				),
		},
	};
}

function instancesId(kind: string, name: string, options: { tags?: readonly string[]; passing?: boolean }): string {
	return JSON.stringify([kind, name, options.tags, options.passing]);
}

function every(resource: Right["resource"]): Right {
	return { resource, names: [""] };
}

/** Templates write `ls "app"` for the keys that policies call `key_prefix "app/"`. */
function keysBelow(prefix: string): Right {
	const path = prefix.replace(/^\/+/, "");
	return { resource: "key", names: path === "" || path.endsWith("/") ? [path] : [`${path}/`, path] };
}

/** Asks the agent which of the rights the token lacks. `isComplete`: the empty answer is known to hide nothing. */
async function missingPermissions(
	client: Client,
	permissions: readonly Right[],
	isComplete: boolean,
	options: ReadOptions,
): Promise<readonly Right[]> {
	const questions = permissions.flatMap(({ resource, names }) =>
		names.map((name): AclAuthorizationRequest => ({ Resource: resource, Access: "read", Segment: name })),
	);
	try {
		const responses = await client.acl.authorize(questions, callOptions(options));
		return permissions.filter(
			({ resource }) => !responses.some(({ Resource, Allow }) => Resource === resource && Allow),
		);
	} catch (error) {
		// Agents report their default policy even while access control is off.
		if (isHttpStatus(error, 401) && error.body.includes("ACL support disabled")) return [];
		if (!(error instanceof DiscoError) || error.code !== "HTTP_STATUS" || error.retryable) throw error;
		// A proxy in front of the agent may pass on only reads.
		if (isComplete) return [];
		throw new DiscoError(
			"READ_DENIED",
			`the answer is empty, and it is unknown whether the token has the permission ${permissions.map(rightText).join(" and ")}: ${errorMessage(error)}`,
			{ cause: error },
		);
	}
}

function rightText({ resource, names: [name = ""] }: Right): string {
	return `'${resource}:read' on ${name === "" ? `all ${resource}s` : JSON.stringify(name)}`;
}

function denialText(missing: readonly Right[], hasToken: boolean): string {
	const permissions = missing.map(rightText).join(" and ");
	return hasToken
		? `the token lacks permission ${permissions}; add it to the token's policies, or use another token`
		: `requests without a token lack permission ${permissions}; set CONSUL_HTTP_TOKEN_FILE, or with disco-edge run disco login -docker`;
}
