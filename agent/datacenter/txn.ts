import type { Clock } from "../../lib/env/index.ts";
import {
	createWriteOrigin,
	type KvReadOptions,
	type Leadership,
	requireLeadership,
	type Server,
	type TxnEndpoints,
	type WriteOptions,
} from "../endpoints/index.ts";
import type {
	KvRecord,
	ServiceContent,
	StateStore,
	TxnError,
	TxnOperation,
	TxnOutcome,
	TxnResult,
} from "../state/index.ts";
import { type KvSecrets, maskSecret, unreadableError } from "./kv-secrets.ts";
import type { LockDelays } from "./lock-delays.ts";

/** The KV verbs that write. An unknown verb counts as a read and is rejected when it is executed, as in Consul. */
const kvVerbsThatWrite = new Set(["set", "cas", "lock", "unlock", "delete", "delete-cas", "delete-tree"]);
const uuidPattern = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** Serves `/v1/txn` from this server's state. */
export function txnEndpoints(
	server: Server,
	deps: {
		readonly clock: Clock;
		readonly lockDelays: LockDelays;
		readonly secrets: KvSecrets;
		readonly leadership?: Leadership;
	},
): TxnEndpoints {
	const { store } = server;
	const { secrets } = deps;

	async function write(operations: readonly TxnOperation[], options: WriteOptions): Promise<TxnOutcome> {
		const { result } = await server.apply(options, {
			kind: "txn",
			operations,
			origin: createWriteOrigin(options, deps.clock),
		});
		return result.txn ?? { results: [], errors: [] };
	}

	return {
		async run(requested, options) {
			const operations = requested.map(withDefaultId);
			const readOnly = isReadOnlyTxn(operations);
			await server.admit({ ...options, consistency: readOnly ? options.consistency : "stale" });
			if (!readOnly) requireLeadership(deps.leadership);

			const errors = validateOperations(operations, deps.lockDelays, options.denied);
			if (errors.length === 0 && store.kvHasSecrets(""))
				errors.push(...(await findUnreadableSecrets(operations, { store, secrets }, options)));
			if (errors.length > 0) return { readOnly, results: [], errors, knownLeader: false, lastContactMs: 0 };

			if (!readOnly) {
				const outcome = openResults(await write(operations, options), secrets, options);
				return { readOnly, ...outcome, knownLeader: true, lastContactMs: 0 };
			}

			const { value, knownLeader, lastContactMs } = await server.read({ ...options, minIndex: 0 }, () => ({
				index: 1,
				value: store.txnRead(operations),
			}));
			return { readOnly, ...openResults(value, secrets, options), knownLeader, lastContactMs };
		},
	};
}

/** Returns an error for each operation that would read a secret that cannot be decrypted. */
async function findUnreadableSecrets(
	operations: readonly TxnOperation[],
	{ store, secrets }: { readonly store: StateStore; readonly secrets: KvSecrets },
	{ mayRead }: KvReadOptions,
): Promise<TxnError[]> {
	const errors: TxnError[] = [];
	for (const [position, operation] of operations.entries()) {
		const unreadable = await secrets.findUnreadable(secretsReadBy(operation, store));
		const key = unreadable.find((each) => mayRead?.(each) ?? true);
		if (key !== undefined) errors.push({ operation: position, what: unreadableError(key).message });
	}
	return errors;
}

function secretsReadBy(operation: TxnOperation, store: StateStore): readonly KvRecord[] {
	if (operation.kind !== "kv" || !operation.verb.startsWith("get")) return [];
	if (operation.verb === "get-tree") return store.kvSecrets(operation.key).value;

	const record = store.storedKey(operation.key);
	return record?.secret ? [record] : [];
}

/** Gives the secrets that a transaction has read their plain values, and masks those that it has only written. */
function openResults(outcome: TxnOutcome, secrets: KvSecrets, { mayRead }: KvReadOptions): TxnOutcome {
	const isSecret = (result: TxnResult) => result.kind === "kv" && result.record.secret;
	if (!outcome.results.some(isSecret)) return outcome;

	const results = outcome.results.map((result) => {
		if (result.kind !== "kv" || !result.record.secret) return result;
		const isShown = result.withValue && (mayRead?.(result.record.key) ?? true);
		return { ...result, record: isShown ? secrets.open(result.record) : maskSecret(result.record) };
	});
	return { ...outcome, results };
}

/**
 * Returns whether all operations are reads. Such a transaction follows the consistency modes and does not go through
 * the log.
 */
export function isReadOnlyTxn(operations: readonly TxnOperation[]): boolean {
	return operations.every((operation) =>
		operation.kind === "kv"
			? !kvVerbsThatWrite.has(operation.verb)
			: operation.kind !== "session" && operation.verb === "get",
	);
}

/** Uses the name of a service or check as its ID if the ID is empty. */
function withDefaultId(operation: TxnOperation): TxnOperation {
	if (operation.kind === "service" && operation.service.id === "" && operation.verb !== "get")
		return { ...operation, service: { ...operation.service, id: operation.service.service } };
	if (operation.kind === "check" && operation.check.checkId === "" && operation.verb !== "get")
		return { ...operation, check: { ...operation.check, checkId: operation.check.name } };
	return operation;
}

/**
 * Returns an error, with Consul's message, for each operation that is rejected before anything is executed. `denied`
 * maps the positions of operations that the token may not perform to their error messages.
 */
function validateOperations(
	operations: readonly TxnOperation[],
	lockDelays: LockDelays,
	denied: ReadonlyMap<number, string> = new Map(),
): TxnError[] {
	const errors: TxnError[] = [];
	operations.forEach((operation, position) => {
		const what = contentError(operation) ?? denied.get(position) ?? lockDelayError(operation, lockDelays);
		if (what !== undefined) errors.push({ operation: position, what });
	});
	return errors;
}

function lockDelayError(operation: TxnOperation, lockDelays: LockDelays): string | undefined {
	if (operation.kind !== "kv" || operation.verb !== "lock" || !lockDelays.isDelayed(operation.key)) return undefined;
	return `failed to lock key ${JSON.stringify(operation.key)} due to lock delay`;
}

function contentError(operation: TxnOperation): string | undefined {
	switch (operation.kind) {
		case "kv":
			return operation.key === "" && operation.verb !== "delete-tree" ? "Must provide key" : undefined;
		case "node":
			if (operation.verb === "get") return undefined;
			if (operation.node.node === "") return "Must provide node";
			return operation.node.id === "" || uuidPattern.test(operation.node.id)
				? undefined
				: "Bad node ID: uuid string is wrong length";
		case "service":
			return serviceError(operation.verb, operation.service);
		case "check":
		case "session":
			return undefined;
	}
}

/**
 * Returns an error message if the service has no name, because it could never be looked up, or if it has a wildcard
 * address. A delete with neither an ID nor a name is accepted.
 */
function serviceError(verb: string, { id, service, address }: ServiceContent): string | undefined {
	if (verb === "get") return undefined;
	if (service === "" && (id !== "" || !verb.startsWith("delete"))) {
		return "Must provide service name (Service.Service) when service ID is provided";
	}
	return /^(?:0\.0\.0\.0|::|\[::\])$/.test(address) ? "Invalid service address" : undefined;
}
