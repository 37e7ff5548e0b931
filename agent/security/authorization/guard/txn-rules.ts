import { errorMessage } from "../../../../lib/errors.ts";
import type { TxnOperation, TxnResult } from "../../../state/index.ts";
import type { Permission } from "../../policy/index.ts";
import { findAffectedService, requireReplacedCheck } from "./catalog-rules.ts";
import {
	keyRead,
	keyWrite,
	nodeRead,
	nodeWrite,
	type Requester,
	serviceRead,
	serviceWrite,
	sessionWrite,
} from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/**
 * The authorization rule for transactions. Each operation is checked separately, and results that the requester may not
 * read are removed.
 */
export const txnRules: FamilyRules<"txn"> = {
	run: {
		wrap: async (requester, run, operations, options) => {
			// Pass the denials to the transaction instead of throwing, so that it reports them together with its other
			// errors.
			const denied = new Map<number, string>();
			for (const [position, operation] of operations.entries()) {
				const error = findDenial(requester, operation);
				if (error !== undefined) denied.set(position, error);
			}

			const result = await run(operations, { ...options, denied, mayRead: (key) => requester.may(keyRead, key) });
			const results = result.results.filter((each) => mayRead(requester, each));
			if (results.length === result.results.length) return result;

			// Anonymous requests are not told that results were removed.
			return requester.hasToken ? { ...result, results, filteredByAcls: true } : { ...result, results };
		},
	},
};

/** Returns the error message if the requester may not perform the operation, and undefined otherwise. */
function findDenial(requester: Requester, operation: TxnOperation): string | undefined {
	try {
		requireOperation(requester, operation);
		return undefined;
	} catch (error) {
		return errorMessage(error);
	}
}

/**
 * Fails if the requester may not perform the operation. Reads need no permission here, because unreadable results are
 * filtered out afterwards.
 */
function requireOperation(requester: Requester, operation: TxnOperation): void {
	const { verb } = operation;
	switch (operation.kind) {
		case "kv":
			if (["get", "get-tree", "get-or-empty"].includes(verb)) return;
			if (verb === "delete-tree") requester.requireTree(operation.key);
			else requester.require(kvPermission(verb), operation.key);
			return;
		case "node":
			if (verb !== "get") requester.require(nodeWrite, operation.node.node);
			return;
		case "service":
			if (verb !== "get") requireService(requester, operation);
			return;
		case "check":
			if (verb !== "get") requireCheck(requester, operation);
			return;
		case "session": {
			const session = requester.deps.state.session(operation.id).value;
			if (session !== undefined) requester.require(sessionWrite, session.node);
		}
	}
}

/**
 * Returns the permission that a KV verb needs. As observed in Consul, `check-not-exists` and unknown verbs require
 * write permission.
 */
function kvPermission(verb: string): Permission {
	return verb === "check-index" || verb === "check-session" ? keyRead : keyWrite;
}

type OperationOf<Kind extends TxnOperation["kind"]> = Extract<TxnOperation, { readonly kind: Kind }>;

/**
 * Requires write permission for the service that the operation names. Unlike Consul, it also requires write permission
 * for the service that currently has this ID, because the operation overwrites or deletes that service.
 * `/v1/catalog/register` and `deregister` do the same.
 */
function requireService(requester: Requester, { verb, node, service: { id, service } }: OperationOf<"service">): void {
	requester.require(serviceWrite, service);
	// As in `deregister`, write permission on the node allows deleting any of its services.
	if (verb.startsWith("delete") && requester.may(nodeWrite, node)) return;

	const existing = findAffectedService(requester, node, id === "" ? service : id);
	if (existing !== undefined) requester.require(serviceWrite, existing);
}

/**
 * Requires write permission for the service that the operation names as the check's owner, or for the node if it is a
 * node check. The caller chooses that name freely, so unless it may write the whole node, it also needs write
 * permission for the service of any check that is overwritten, and for the service that really has the given service
 * ID.
 */
function requireCheck(requester: Requester, { node, check }: OperationOf<"check">): void {
	if (check.serviceId === "") requester.require(nodeWrite, node);
	else requester.require(serviceWrite, check.serviceName);
	if (requester.may(nodeWrite, node)) return;

	requireReplacedCheck(requester, node, { checkId: check.checkId || check.name, serviceId: check.serviceId });

	const service = findAffectedService(requester, node, check.serviceId);
	if (service !== undefined) requester.require(serviceWrite, service);
}

function mayRead(requester: Requester, result: TxnResult): boolean {
	switch (result.kind) {
		case "kv":
			return requester.may(keyRead, result.record.key);
		case "node":
			return requester.may(nodeRead, result.record.node);
		case "service":
			return requester.may(serviceRead, result.record.service);
		case "check": {
			const { node, serviceName } = result.record;
			return serviceName === "" ? requester.may(nodeRead, node) : requester.may(serviceRead, serviceName);
		}
	}
}
