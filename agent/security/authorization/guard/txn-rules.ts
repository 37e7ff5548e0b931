import { errorMessage } from "../../../../lib/errors.ts";
import type { TxnOperation, TxnResult } from "../../../state/index.ts";
import type { Permission } from "../../policy/index.ts";
import { findServiceName } from "./catalog-rules.ts";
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

export const txnRules: FamilyRules<"txn"> = {
	run: {
		runs: async (requester, run, operations, options) => {
			const denied = new Map<number, string>();
			for (const [position, operation] of operations.entries()) {
				const error = findDenial(requester, operation);
				if (error !== undefined) denied.set(position, error);
			}

			const result = await run(operations, { ...options, denied });
			const results = result.results.filter((result) => mayRead(requester, result));
			if (results.length === result.results.length) return result;
			return { ...result, results, ...(requester.hasToken ? { filteredByAcls: true } : {}) };
		},
	},
};

/** Returns the permission error for an operation, if any. A transaction reports the errors of all its operations. */
function findDenial(requester: Requester, operation: TxnOperation): string | undefined {
	try {
		requireOperation(requester, operation);
		return undefined;
	} catch (error) {
		return errorMessage(error);
	}
}

/** Reads need no permission here, because unreadable results are filtered out afterwards. */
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

/** `check-not-exists` and unknown verbs require write permission, as observed in Consul. */
function kvPermission(verb: string): Permission {
	return verb === "check-index" || verb === "check-session" ? keyRead : keyWrite;
}

type OperationOf<Kind extends TxnOperation["kind"]> = Extract<TxnOperation, { readonly kind: Kind }>;

/**
 * Requires write permission for the named service. Unlike Consul, it also requires it for the service that currently
 * has this ID, as `/v1/catalog/register` and `deregister` do.
 */
function requireService(requester: Requester, { verb, node, service: { id, service } }: OperationOf<"service">): void {
	requester.require(serviceWrite, service);
	if (verb.startsWith("delete") && requester.may(nodeWrite, node)) return;

	const existing = findServiceName(requester, node, id === "" ? service : id);
	if (existing !== undefined) requester.require(serviceWrite, existing);
}

/**
 * Like `requireService`, but for the service that a check belongs to. A node check requires write permission for the
 * node instead.
 */
function requireCheck(requester: Requester, { node, check }: OperationOf<"check">): void {
	if (check.serviceId === "") requester.require(nodeWrite, node);
	else requester.require(serviceWrite, check.serviceName);
	if (requester.may(nodeWrite, node)) return;

	const id = check.checkId === "" ? check.name : check.checkId;
	const existing = requester.deps.state.nodeChecks(node).value.find(({ checkId }) => checkId === id);
	if (existing !== undefined) requester.require(serviceWrite, existing.serviceName);

	const service = findServiceName(requester, node, check.serviceId);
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
