import { DiscoError } from "../../lib/errors.ts";
import { findMetaProblem } from "../../protocol/catalog/service-meta.ts";
import { foldCase } from "./byte-order.ts";
import { deregister, ensureCheck, ensureService, register } from "./catalog/writes.ts";
import type {
	KvRecord,
	KvWrite,
	ServiceContent,
	TxnError,
	TxnOperation,
	TxnOutcome,
	TxnResult,
	WriteOrigin,
} from "./records.ts";
import type { Tables } from "./tables.ts";

type Operation<Kind extends TxnOperation["kind"]> = TxnOperation & { readonly kind: Kind };

// The result of a KV read includes the key's value. The result of a write or a condition has only its metadata.
const includeValue = true;
const omitValue = false;

/** The tables, log index and author of a transaction. */
export interface TxnRun {
	readonly tables: Tables;
	readonly index: number;
	readonly origin: WriteOrigin | undefined;
}

/**
 * Executes the operations in order. Each one sees the changes made by those before it. Execution continues after a
 * failed operation, so that all errors are reported; the caller then rolls everything back. The error texts are
 * Consul's, as recorded in test/conformance/http/scenarios/txn.json or observed directly.
 */
export function executeTxn(run: TxnRun, operations: readonly TxnOperation[]): TxnOutcome {
	const results: TxnResult[] = [];
	const errors: TxnError[] = [];

	operations.forEach((operation, position) => {
		try {
			for (const result of execute(run, operation)) results.push(result);
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			errors.push({ operation: position, what: error.message });
		}
	});

	return errors.length === 0 ? { results, errors } : { results: [], errors };
}

function execute(run: TxnRun, operation: TxnOperation): readonly TxnResult[] {
	switch (operation.kind) {
		case "kv":
			return executeKv(run, operation);
		case "node":
			return executeNode(run, operation);
		case "service":
			return executeService(run, operation);
		case "check":
			return executeCheck(run, operation);
		case "session":
			return executeSession(run, operation);
	}
}

function executeKv(run: TxnRun, operation: Operation<"kv">): readonly TxnResult[] {
	const { tables } = run;
	const { verb, key } = operation;
	const find = () => tables.kv.get(key, undefined).value;

	switch (verb) {
		case "get":
			return [kvResult(find() ?? fail(`key ${quote(key)} doesn't exist`), includeValue)];
		case "get-or-empty":
			return [kvResult(find() ?? emptyKey(operation), includeValue)];
		case "get-tree":
			return tables.kv.scan(key).map((each) => kvResult(each, includeValue));
		case "check-index":
			return [kvResult(requireIndex(operation, find()), omitValue)];
		case "check-session":
			return [kvResult(requireSession(operation, find()), omitValue)];
		case "check-not-exists":
			return find() === undefined ? [] : fail(`key ${quote(key)} exists`);
		case "set":
		case "cas":
		case "lock":
		case "unlock":
		case "delete":
		case "delete-cas":
		case "delete-tree":
			return writeKv(run, operation, verb);
		default:
			return fail(`unknown KV verb ${quote(verb)}`);
	}
}

function writeKv(
	{ tables, index, origin }: TxnRun,
	operation: Operation<"kv">,
	verb: KvWrite["operation"],
): readonly TxnResult[] {
	const { key, session } = operation;
	if ((verb === "lock" || verb === "unlock") && session === "") fail("missing session");
	if (verb === "lock" && !tables.sessions.has(session)) fail(`invalid session ${quote(session)}`);

	if (!tables.kv.write(index, toKvWrite(operation, verb), origin)) fail(kvFailureMessage(verb, key));
	const record = tables.kv.get(key, undefined).value;
	return record === undefined || verb.startsWith("delete") ? [] : [kvResult(record, omitValue)];
}

function toKvWrite(operation: Operation<"kv">, verb: KvWrite["operation"]): KvWrite {
	const { key, value, flags, index, session, secret } = operation;
	const mark = secret === undefined ? undefined : { secret };
	switch (verb) {
		case "set":
			return { operation: verb, key, value, flags, ...mark };
		case "cas":
			return { operation: verb, key, value, flags, index, ...mark };
		case "lock":
		case "unlock":
			return { operation: verb, key, value, flags, session, ...mark };
		case "delete":
			return { operation: verb, key };
		case "delete-cas":
			return { operation: verb, key, index };
		case "delete-tree":
			return { operation: verb, prefix: key };
	}
}

function kvFailureMessage(verb: KvWrite["operation"], key: string): string {
	if (verb === "lock") return `failed to lock key ${quote(key)}, lock is already held`;
	if (verb === "unlock") return `failed to unlock key ${quote(key)}, lock isn't held, or is held by another session`;
	return `failed to ${verb === "cas" ? "set" : "delete"} key ${quote(key)}, index is stale`;
}

function requireIndex({ key, index }: Operation<"kv">, record: KvRecord | undefined): KvRecord {
	if (record === undefined) return fail(`failed to check index, key ${quote(key)} doesn't exist`);
	if (record.modifyIndex === index) return record;
	return fail(`failed index check for key ${quote(key)}, current modify index ${record.modifyIndex} != ${index}`);
}

function requireSession({ key, session }: Operation<"kv">, record: KvRecord | undefined): KvRecord {
	if (record === undefined) return fail(`failed to check session, key ${quote(key)} doesn't exist`);
	const holder = record.session ?? "";
	if (holder === session) return record;
	return fail(`failed session check for key ${quote(key)}, current session ${quote(holder)} != ${quote(session)}`);
}

function executeNode({ tables, index }: TxnRun, operation: Operation<"node">): readonly TxnResult[] {
	const { verb, node } = operation;
	const find = () => (node.id === "" ? tables.catalog.node(node.node) : tables.catalog.nodeById(node.id));
	const findOrFail = () => find() ?? fail(`node ${quote(node.node)} doesn't exist`);
	const isStale = () => (find()?.modifyIndex ?? 0) !== operation.index;

	switch (verb) {
		case "get":
			return [{ kind: "node", record: findOrFail() }];
		case "set":
		case "cas":
			if (verb === "cas" && isStale()) fail(`failed to set node ${quote(node.node)}, index is stale`);
			register(tables.catalog, index, { ...node, skipNodeUpdate: false, checks: [] });
			return [{ kind: "node", record: findOrFail() }];
		case "delete":
		case "delete-cas":
			if (verb === "delete-cas" && (find() === undefined || isStale()))
				fail(`failed to delete node ${quote(node.node)}, index is stale`);
			deregister(tables.catalog, index, { node: node.node });
			return [];
		default:
			return fail(`unknown Node verb ${quote(verb)}`);
	}
}

function executeService({ tables, index }: TxnRun, operation: Operation<"service">): readonly TxnResult[] {
	const { verb, node, service } = operation;
	const name = `service ${quote(service.id)} on node ${quote(node)}`;
	const find = () => tables.catalog.service(node, service.id);
	const findOrFail = () => find() ?? fail(`${name} doesn't exist`);
	const isStale = () => (find()?.modifyIndex ?? 0) !== operation.index;

	switch (verb) {
		case "get":
			return [{ kind: "service", record: findOrFail() }];
		case "set":
		case "cas":
			if (verb === "cas" && isStale()) fail(`failed to set ${name}, index is stale`);
			requireValidMeta(node, service);
			ensureService(tables.catalog, index, requireNode(tables, node), service);
			return [{ kind: "service", record: findOrFail() }];
		case "delete":
		case "delete-cas":
			if (verb === "delete-cas" && (find() === undefined || isStale()))
				fail(`failed to delete ${name}, index is stale`);
			deregister(tables.catalog, index, { node, serviceId: service.id });
			return [];
		default:
			return fail(`unknown Service verb ${quote(verb)}`);
	}
}

function executeCheck({ tables, index }: TxnRun, operation: Operation<"check">): readonly TxnResult[] {
	const { verb, node, check } = operation;
	const name = `check ${quote(check.checkId)} on node ${quote(node)}`;
	const find = () => tables.catalog.check(node, check.checkId);
	const findOrFail = () => find() ?? fail(`${name} doesn't exist`);
	const isStale = () => (find()?.modifyIndex ?? 0) !== operation.index;

	switch (verb) {
		case "get":
			return [{ kind: "check", record: findOrFail() }];
		case "set":
		case "cas": {
			if (check.checkId === "") fail(`failed health check lookup: ${missingIdMessage}`);
			if (verb === "cas" && isStale()) fail(`failed to set ${name}, index is stale`);
			const storedNodeName = requireNode(tables, node);
			if (check.serviceId !== "" && tables.catalog.service(node, check.serviceId) === undefined)
				fail("Missing service registration");
			ensureCheck(tables.catalog, index, storedNodeName, check);
			return [{ kind: "check", record: findOrFail() }];
		}
		case "delete":
		case "delete-cas":
			if (verb === "delete-cas" && (find() === undefined || isStale()))
				fail(`failed to delete ${name}, index is stale`);
			if (check.checkId === "") fail(`check lookup failed: ${missingIdMessage}`);
			deregister(tables.catalog, index, { node, checkId: check.checkId });
			return [];
		default:
			return fail(`unknown Check verb ${quote(verb)}`);
	}
}

function executeSession({ tables, index }: TxnRun, { verb, id }: Operation<"session">): readonly TxnResult[] {
	if (verb !== "delete") fail(`unknown Session verb ${quote(verb)}`);
	tables.sessions.destroy(index, id);
	return [];
}

function requireValidMeta(node: string, { id, meta }: ServiceContent): void {
	const problem = findMetaProblem(meta ?? {});
	if (problem !== undefined) fail(`Invalid Service Meta for node ${node} and serviceID ${id}: ${problem}`);
}

/** Returns the node's name as it is spelled in the catalog. */
function requireNode(tables: Tables, name: string): string {
	return tables.catalog.node(foldCase(name))?.node ?? fail("Missing node registration");
}

function kvResult(record: KvRecord, withValue: boolean): TxnResult {
	return { kind: "kv", record, withValue };
}

/**
 * Returns the record for a missing key: an empty value, with the flags, index and session copied from the operation, as
 * Consul does.
 */
function emptyKey({ key, flags, index, session }: Operation<"kv">): KvRecord {
	const sessionField = session === "" ? {} : { session };
	return { key, flags, value: new Uint8Array(), lockIndex: 0, ...sessionField, createIndex: 0, modifyIndex: index };
}

/** Consul's error text for a check without an ID. It comes from Consul's in-memory database. */
const missingIdMessage = "index error: object is missing a value for this index";

/** Quotes a string. For nearly all names, the result matches Go's `%q`. */
function quote(text: string): string {
	return JSON.stringify(text);
}

/** Fails the operation with a message that is returned to the client. */
function fail(what: string): never {
	throw new DiscoError("TXN_OPERATION_FAILED", what);
}
