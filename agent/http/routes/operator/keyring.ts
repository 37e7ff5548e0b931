import { DiscoError } from "../../../../lib/errors.ts";
import { decodeBody, type Encodable, objectOf, text } from "../../../../lib/json/index.ts";
import type { KeyringPoolReport } from "../../../endpoints/index.ts";
import { jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { parseBoolean } from "../../handler/parameters.ts";
import { empty, json } from "../../handler/reply.ts";
import type { ApiRequest, Context, Operation, Route } from "../../handler/route.ts";

/** Maximum number of members that relay a keyring message, as in Serf. */
const relayFactorMax = 5;

const keyObject = objectOf({ Key: text }, { ignoreUnknown: true });

/**
 * `/v1/operator/keyring` manages the gossip keys of all members of the pools. An agent without encryption has no keys.
 */
export const operatorKeyringRoutes: readonly Route[] = [
	{
		path: "/v1/operator/keyring",
		about: {
			GET: { summary: "List the gossip keys", query: ["relay-factor", "local-only"] },
			POST: { summary: "Install a gossip key", query: ["relay-factor"] },
			PUT: { summary: "Make a gossip key the primary key", query: ["relay-factor"] },
			DELETE: { summary: "Remove a gossip key", query: ["relay-factor"] },
		},
		methods: {
			GET: keyringOperation("GET"),
			POST: keyringOperation("POST"),
			PUT: keyringOperation("PUT"),
			DELETE: keyringOperation("DELETE"),
		},
	},
];

const operationByMethod = { GET: "list-keys", POST: "install-key", PUT: "use-key", DELETE: "remove-key" } as const;

function keyringOperation(method: keyof typeof operationByMethod): Operation {
	const access = method === "GET" ? "read" : "write";
	return {
		// The endpoint checks the token too, but an agent without encryption never calls it, so the permission is also
		// checked here.
		permission: {
			resource: "keyring",
			access,
			of: (request) => {
				// Validate the parameters before the permission is checked, because Consul reports them even to unauthorized
				// clients.
				checkParameters(request);
				return "";
			},
		},
		calls: ["operator.keyring"],
		...(access === "write" ? { body: keyObject } : {}),
		handle: async (request, context) => {
			const body = access === "write" ? decodeBody(jsonBody(request), keyObject) : {};
			const relayFactor = checkParameters(request);

			const { pool, endpoints } = context;
			if (pool?.isEncrypted !== true)
				throw notEncryptedError(context, access === "read" ? "Keyring is empty" : "No keyring to modify");
			const keyring = endpoints.operator?.keyring;
			if (keyring === undefined)
				throw new DiscoError("SERVERS_UNKNOWN", "no known servers; join the cluster with -retry-join");

			const reports = await keyring(
				{
					operation: operationByMethod[method],
					...(access === "write" ? { key: decodeKey(body.Key ?? "") } : {}),
					relayFactor,
					localOnly: isLocalOnly(request),
					isForwarded: false,
				},
				{ datacenter: "", token: request.token },
			);

			if (reports.some(({ error }) => error !== "")) throw keyringFailure(reports);
			return access === "write" ? empty() : json(reports.map(poolJson));
		},
	};
}

/** Decodes a base64 key. The error omits the key, because it is secret. */
function decodeKey(text: string): Uint8Array {
	const key = Buffer.from(text, "base64");
	if (key.toString("base64") !== text) throw new DiscoError("KEYRING_KEY_INVALID", "the key is not valid base64");
	return key;
}

/** Returns the keys of a pool in the format of the API. */
function poolJson({ isWan, datacenter, keys, primaryKeys, memberCount, messages }: KeyringPoolReport): Encodable {
	return {
		WAN: isWan,
		Datacenter: datacenter,
		Segment: "",
		...(Object.keys(messages).length === 0 ? {} : { Messages: messages }),
		Keys: keys,
		PrimaryKeys: primaryKeys,
		NumNodes: memberCount,
	};
}

function keyringFailure(reports: readonly KeyringPoolReport[]): DiscoError {
	const lines = reports.flatMap(({ isWan, datacenter, error, messages }) => {
		if (error === "") return [];
		const poolName = isWan ? "WAN" : `${datacenter} (LAN)`;
		return [`${poolName} error: ${error}`, ...Object.entries(messages).map(([name, text]) => `${name}: ${text}`)];
	});

	const heading = `${lines.length} error${lines.length === 1 ? "" : "s"} occurred:`;
	return new DiscoError("KEYRING_FAILED", [heading, ...lines].join("\n\t* "));
}

/** Returns whether to query only this agent. `checkParameters` has already rejected invalid values. */
function isLocalOnly({ query }: ApiRequest): boolean {
	return parseBoolean(query.first("local-only") ?? "") === true;
}

/** Checks the parameters and returns the relay factor. */
function checkParameters({ query }: ApiRequest): number {
	const relayFactor = query.first("relay-factor") ?? "";
	if (relayFactor !== "") {
		if (!/^[+-]?\d{1,9}$/.test(relayFactor)) {
			throw badRequest(`Error parsing relay-factor: parsing ${JSON.stringify(relayFactor)}: invalid syntax`);
		}
		if (Number(relayFactor) < 0 || Number(relayFactor) > relayFactorMax) {
			throw badRequest(`Invalid relay-factor: Relay factor must be in range: [0, ${relayFactorMax}]`);
		}
	}

	const localOnly = query.first("local-only") ?? "";
	if (localOnly !== "" && parseBoolean(localOnly) === undefined) {
		throw badRequest(
			`Error parsing local-only: strconv.ParseBool: parsing ${JSON.stringify(localOnly)}: invalid syntax`,
		);
	}

	return Number(relayFactor);
}

/**
 * Returns the error for an agent without encryption. It imitates Consul's text, which reports the failure once for the
 * WAN pool and once for the LAN pool.
 */
function notEncryptedError({ config }: Context, reason: string): DiscoError {
	const { nodeName, datacenter } = config;
	return new DiscoError(
		"KEYRING_OFF",
		[
			"4 errors occurred:",
			"WAN error: 1/1 nodes reported failure",
			`${nodeName}.${datacenter}: ${reason} (encryption not enabled)`,
			`${datacenter} (LAN) error: 1/1 nodes reported failure`,
			`${nodeName}: ${reason} (encryption not enabled)`,
		].join("\n\t* "),
	);
}
