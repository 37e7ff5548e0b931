import { errorMessage } from "../../../../lib/errors.ts";
import type { TxnOperation, TxnResult } from "../../../state/index.ts";
import type { Permission } from "../../policy/index.ts";
import { serviceNamed } from "./catalog-rules.ts";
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
		runs: async (by, run, operations, options) => {
			const denied = new Map<number, string>();
			for (const [position, operation] of operations.entries()) {
				const error = refusal(by, operation);
				if (error !== undefined) denied.set(position, error);
			}

			const result = await run(operations, { ...options, denied });
			const results = result.results.filter((result) => mayRead(by, result));
			if (results.length === result.results.length) return result;
			return { ...result, results, ...(by.hasToken ? { filteredByAcls: true } : {}) };
		},
	},
};

/** Returns the permission error for an operation, if any. A transaction reports the errors of all its operations. */
function refusal(by: Requester, operation: TxnOperation): string | undefined {
	try {
		requireOperation(by, operation);
		return undefined;
	} catch (error) {
		return errorMessage(error);
	}
}

/** Reads need no permission here, because unreadable results are filtered out afterwards. */
function requireOperation(by: Requester, operation: TxnOperation): void {
	const { verb } = operation;
	switch (operation.kind) {
		case "kv":
			if (["get", "get-tree", "get-or-empty"].includes(verb)) return;
			if (verb === "delete-tree") by.requireTree(operation.key);
			else by.require(kvPermission(verb), operation.key);
			return;
		case "node":
			if (verb !== "get") by.require(nodeWrite, operation.node.node);
			return;
		case "service":
			if (verb !== "get") requireService(by, operation);
			return;
		case "check":
			if (verb !== "get") requireCheck(by, operation);
			return;
		case "session": {
			const session = by.deps.state.session(operation.id).value;
			if (session !== undefined) by.require(sessionWrite, session.node);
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
function requireService(by: Requester, { verb, node, service: { id, service } }: OperationOf<"service">): void {
	by.require(serviceWrite, service);
	if (verb.startsWith("delete") && by.may(nodeWrite, node)) return;

	const present = serviceNamed(by, node, id === "" ? service : id);
	if (present !== undefined) by.require(serviceWrite, present);
}

/**
 * Like `requireService`, but for the service that a check belongs to. A node check requires write permission for the
 * node instead.
 */
function requireCheck(by: Requester, { node, check }: OperationOf<"check">): void {
	if (check.serviceId === "") by.require(nodeWrite, node);
	else by.require(serviceWrite, check.serviceName);
	if (by.may(nodeWrite, node)) return;

	const id = check.checkId === "" ? check.name : check.checkId;
	const present = by.deps.state.nodeChecks(node).value.find(({ checkId }) => checkId === id);
	if (present !== undefined) by.require(serviceWrite, present.serviceName);

	const service = serviceNamed(by, node, check.serviceId);
	if (service !== undefined) by.require(serviceWrite, service);
}

function mayRead(by: Requester, result: TxnResult): boolean {
	switch (result.kind) {
		case "kv":
			return by.may(keyRead, result.record.key);
		case "node":
			return by.may(nodeRead, result.record.node);
		case "service":
			return by.may(serviceRead, result.record.service);
		case "check": {
			const { node, serviceName } = result.record;
			return serviceName === "" ? by.may(nodeRead, node) : by.may(serviceRead, serviceName);
		}
	}
}
