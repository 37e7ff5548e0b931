import { errorMessage } from "../../../../lib/errors.ts";
import type {
	Endpoints,
	KeyringOperation,
	KeyringPoolReport,
	KeyringQuestion,
	KeyringReport,
	OperatorEndpoints,
	WriteOptions,
} from "../../../endpoints/index.ts";
import { datacenterEntry } from "../../../enrollment/identity/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import { type Caller, toQueryMeta, toWriteOptions } from "../caller.ts";

/** The part of a gossip pool that manages its encryption keys. */
export interface KeyringPool {
	readonly isEncrypted: boolean;
	keyring(
		operation: KeyringOperation,
		options: {
			readonly key?: Uint8Array;
			readonly relayFactor: number;
			readonly ignores?: (member: string) => boolean;
		},
	): Promise<KeyringReport>;
	/** The WAN pool, which contains the servers of all datacenters. */
	readonly wan?: KeyringPool;
}

type KeyringEndpoint = NonNullable<OperatorEndpoints["keyring"]>;

/**
 * Returns a function that lists or changes the gossip encryption keys of every pool that a server can reach: the WAN
 * pool, the LAN pool of its own datacenter and, through their servers, the LAN pools of the other datacenters. An
 * unreachable pool is reported as failed.
 */
export function createKeyringEndpoint(deps: {
	readonly datacenter: string;
	/** Name of this server's node. */
	readonly nodeName: string;
	/** Returns this datacenter's LAN pool; undefined before gossip has started. */
	readonly pool: () => KeyringPool | undefined;
	/** Returns all known datacenters, including this one. */
	readonly datacenters: () => readonly string[];
	/**
	 * Returns the names of the nodes that were removed from the cluster, plus `datacenterEntry(name)` for each removed
	 * datacenter. Keyring operations skip these members, even if they are still running.
	 */
	readonly removedNodes?: () => ReadonlySet<string>;
	/** Returns the operator endpoints of a datacenter. Fails with `DATACENTER_UNKNOWN`. */
	readonly getOperatorEndpoints: (datacenter: string) => OperatorEndpoints;
}): KeyringEndpoint {
	const { datacenter: ownDatacenter, nodeName } = deps;

	const removedNodes = () => deps.removedNodes?.() ?? new Set<string>();

	/**
	 * Returns whether a member of the WAN pool, or its whole datacenter, was removed. Member names have the form
	 * `node.datacenter`.
	 */
	function isRemovedFromWan(member: string, removed: ReadonlySet<string>): boolean {
		const dotIndex = member.lastIndexOf(".");
		const datacenter = member.slice(dotIndex + 1);
		if (removed.has(datacenterEntry(datacenter))) return true;

		// The removed node names apply only to this datacenter.
		return datacenter === ownDatacenter && removed.has(member.slice(0, dotIndex));
	}

	async function queryPool(
		pool: KeyringPool,
		kind: "lan" | "wan",
		request: KeyringQuestion,
	): Promise<KeyringPoolReport> {
		const { operation, key, relayFactor } = request;
		const isWan = kind === "wan";
		const report = { ...emptyReport, isWan, datacenter: ownDatacenter };

		if (pool.isEncrypted) {
			const removed = removedNodes();
			const ignores = (member: string) => removed.has(member) || (isWan && isRemovedFromWan(member, removed));
			const options = { relayFactor, ignores, ...(key === undefined ? {} : { key }) };
			return { ...report, ...summarizeReport(await pool.keyring(operation, options)) };
		}

		// Without encryption there is no keyring. Report a failure of this server, with Consul's messages.
		const problem = operation === "list-keys" ? "Keyring is empty" : "No keyring to modify";
		const memberName = isWan ? `${nodeName}.${ownDatacenter}` : nodeName;
		const messages = { [memberName]: `${problem} (encryption not enabled)` };
		return { ...report, memberCount: 1, messages, error: "1/1 nodes reported failure" };
	}

	async function queryDatacenter(datacenter: string, request: KeyringQuestion, options: WriteOptions) {
		try {
			const remoteKeyring = deps.getOperatorEndpoints(datacenter).keyring;
			return (await remoteKeyring?.({ ...request, isForwarded: true }, { ...options, datacenter })) ?? [];
		} catch (error) {
			return [{ ...emptyReport, datacenter, error: errorMessage(error) }];
		}
	}

	return async (request, options) => {
		const { localOnly, isForwarded } = request;
		const lan = deps.pool();
		if (lan === undefined) return [];

		const { wan } = lan;
		// A forwarded request covers only this LAN pool, because the server that forwarded it handles all other pools.
		if (localOnly || isForwarded || wan === undefined) return [await queryPool(lan, "lan", request)];

		const removed = removedNodes();
		const otherDatacenters = deps
			.datacenters()
			.filter((each) => each !== ownDatacenter && !removed.has(datacenterEntry(each)));
		const [wanReport, lanReport, ...remoteReports] = await Promise.all([
			queryPool(wan, "wan", request),
			queryPool(lan, "lan", request),
			...otherDatacenters.map((each) => queryDatacenter(each, request, options)),
		] as const);
		return [wanReport, lanReport, ...remoteReports.flat()];
	};
}

const emptyReport = { isWan: false, memberCount: 0, messages: {}, keys: {}, primaryKeys: {}, error: "" } as const;

function summarizeReport(report: KeyringReport): Omit<KeyringPoolReport, "isWan" | "datacenter"> {
	const { memberCount, errorCount, responseCount, messages, keys, primaryKeys } = report;
	const failureText = errorCount > 0 ? `${errorCount}/${memberCount} nodes reported failure` : "";
	const incompleteText = responseCount < memberCount ? `${responseCount}/${memberCount} nodes reported success` : "";

	return {
		memberCount,
		messages: Object.fromEntries(messages),
		keys: Object.fromEntries(keys),
		primaryKeys: Object.fromEntries(primaryKeys),
		error: failureText || incompleteText,
	};
}

/** Consul's names for the operations. */
const operationNames = {
	"list-keys": "list",
	"install-key": "install",
	"use-key": "use",
	"remove-key": "remove",
} as const satisfies Record<KeyringOperation, string>;

/** Returns a keyring endpoint that sends each operation to a server. */
export function keyringClient(caller: Caller): KeyringEndpoint {
	return async ({ operation, key, relayFactor, localOnly, isForwarded }, { datacenter, token }) => {
		const argument = {
			...methods.keyring.argument.zero,
			Operation: operationNames[operation],
			Key: key === undefined ? "" : Buffer.from(key).toString("base64"),
			Datacenter: datacenter || caller.datacenter,
			Forwarded: isForwarded,
			RelayFactor: relayFactor,
			LocalOnly: localOnly,
			Token: token,
		};

		const { Responses } = await caller.call(methods.keyring, argument, {
			isRead: operation === "list-keys",
			waitMs: 0,
		});

		return (Responses ?? []).map((each) => ({
			isWan: each.WAN,
			datacenter: each.Datacenter,
			memberCount: each.NumNodes,
			messages: each.Messages ?? {},
			keys: each.Keys ?? {},
			primaryKeys: each.PrimaryKeys ?? {},
			error: each.Error,
		}));
	};
}

/** Returns the RPC method that receives the calls of `keyringClient` on a server. */
export function keyringServed(
	{ operator }: Endpoints,
	{ datacenter }: { readonly datacenter: string },
): ServedMethod[] {
	const keyring = operator?.keyring;
	if (keyring === undefined) return [];

	return [
		bindHandler(methods.keyring, async (argument) => {
			const { Operation, Key, RelayFactor: relayFactor, LocalOnly: localOnly, Forwarded: isForwarded } = argument;
			const [operation] = Object.entries(operationNames).find(([, name]) => name === Operation) ?? [];
			if (operation === undefined) throw new Error(`Invalid keyring operation: ${JSON.stringify(Operation)}`);

			const meta = toQueryMeta({ index: 1, knownLeader: true, lastContactMs: 0 });
			const key = Buffer.from(Key, "base64");
			const isValidBase64 = key.toString("base64") === Key;
			if (!isValidBase64) {
				// Use Consul's error text, which does not reveal the key.
				const failure = { ...emptyReport, datacenter, memberCount: 1, error: "illegal base64 data at input byte 0" };
				return { ...meta, Responses: [reportToWire(failure)] };
			}

			const request = {
				operation: operation as KeyringOperation,
				...(Key === "" ? {} : { key: new Uint8Array(key) }),
				relayFactor,
				localOnly,
				isForwarded,
			};
			const reports = await keyring(request, toWriteOptions(argument));
			return { ...meta, Responses: reports.map(reportToWire) };
		}),
	];
}

function reportToWire({ isWan, datacenter, memberCount, messages, keys, primaryKeys, error }: KeyringPoolReport) {
	return {
		WAN: isWan,
		Datacenter: datacenter,
		Segment: "",
		Messages: Object.keys(messages).length === 0 ? null : messages,
		Keys: keys,
		PrimaryKeys: primaryKeys,
		NumNodes: memberCount,
		Error: error,
	};
}
