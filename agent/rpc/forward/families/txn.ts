import { DiscoError } from "../../../../lib/errors.ts";
import { isReadOnlyTxn } from "../../../datacenter/index.ts";
import type { Endpoints, TxnEndpoints, TxnResponse } from "../../../endpoints/index.ts";
import type { TxnOperation, TxnOutcome, TxnResult } from "../../../state/index.ts";
import {
	type KvEntry,
	keyMsgpack,
	newRecord,
	recordContent,
	sessionMsgpack,
	toKvRecord,
} from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import type { WireTxnOperation, WireTxnResult } from "../../wire/structs.ts";
import { type Caller, sendRawRead, sendWrite, toQueryMeta, toReadOptions, toWriteOptions } from "../caller.ts";

const nanosecondsPerMs = 1e6;
const noBytes = new Uint8Array();

/**
 * Returns the transaction endpoint, which sends each transaction to a server: as a read if no operation writes, and as
 * a write otherwise.
 */
export function txnClient(caller: Caller): TxnEndpoints {
	return {
		async run(operations, options): Promise<TxnResponse> {
			const Ops = operations.map(operationToWire);
			if (!isReadOnlyTxn(operations)) {
				const reply = await sendWrite(caller, methods.txnApply, { Ops }, options);
				return { readOnly: false, ...outcomeFromWire(reply), knownLeader: true, lastContactMs: 0 };
			}

			const reply = await sendRawRead(caller, methods.txnRead, { Ops }, { ...options, minIndex: 0 });
			return {
				readOnly: true,
				...outcomeFromWire(reply),
				knownLeader: reply.KnownLeader,
				lastContactMs: reply.LastContact / nanosecondsPerMs,
				...(reply.ResultsFilteredByACLs ? { filteredByAcls: true } : {}),
			};
		},
	};
}

/** Returns the RPC methods that receive the calls of `txnClient` on a server. */
export function txnServed({ txn }: Endpoints): ServedMethod[] {
	if (txn === undefined) return [];

	return [
		bindHandler(methods.txnApply, async (argument) => {
			const options = { ...toWriteOptions(argument), consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;
			return outcomeToWire(await txn.run((argument.Ops ?? []).map(operationFromWire), options));
		}),
		bindHandler(methods.txnRead, async (argument, call) => {
			const operations = (argument.Ops ?? []).map(operationFromWire);
			if (!isReadOnlyTxn(operations))
				throw new DiscoError("TXN_INVALID", "Txn.Read accepts only read operations; use Txn.Apply");

			const reply = await txn.run(operations, { ...toReadOptions(argument, call), minIndex: 0 });
			return { ...toQueryMeta({ ...reply, index: 1 }), ...outcomeToWire(reply) };
		}),
	];
}

/** An operation with every field nil. The one field that is then set determines the kind of operation. */
const noOperation: WireTxnOperation = {
	KV: null,
	Intention: null,
	Node: null,
	Service: null,
	Check: null,
	Session: null,
};

function operationToWire(operation: TxnOperation): WireTxnOperation {
	const { verb: Verb } = operation;
	switch (operation.kind) {
		case "kv": {
			const { key, value, flags, index, session } = operation;
			const DirEnt: KvEntry = {
				...keyMsgpack.zero,
				key,
				value: value.length === 0 ? null : value,
				flags,
				modifyIndex: index,
				session,
			};
			return { ...noOperation, KV: { Verb, DirEnt } };
		}
		case "node":
			return { ...noOperation, Node: { Verb, Node: newRecord(operation.node, operation.index) } };
		case "service": {
			const Service = newRecord(operation.service, operation.index);
			return { ...noOperation, Service: { Verb, Node: operation.node, Service } };
		}
		case "check": {
			const Check = newRecord({ ...operation.check, node: operation.node }, operation.index);
			return { ...noOperation, Check: { Verb, Check } };
		}
		case "session":
			return { ...noOperation, Session: { Verb, Session: { ...sessionMsgpack.zero, id: operation.id } } };
	}
}

function operationFromWire(operation: WireTxnOperation): TxnOperation {
	const { KV, Node, Service, Check, Session } = operation;

	if (KV !== null) {
		const { key, value, flags, modifyIndex: index, session = "" } = KV.DirEnt;
		// The value is a view into the connection's buffer, so copy it before the state store keeps it.
		return { kind: "kv", verb: KV.Verb, key, value: (value ?? noBytes).slice(), flags, index, session };
	}

	if (Node !== null)
		return { kind: "node", verb: Node.Verb, node: recordContent(Node.Node), index: Node.Node.modifyIndex };

	if (Service !== null) {
		const { Verb: verb, Node: node } = Service;
		return {
			kind: "service",
			verb,
			node,
			service: recordContent(Service.Service),
			index: Service.Service.modifyIndex,
		};
	}

	if (Check !== null) {
		const { node, ...check } = recordContent(Check.Check);
		return { kind: "check", verb: Check.Verb, node, check, index: Check.Check.modifyIndex };
	}

	if (Session !== null) return { kind: "session", verb: Session.Verb, id: Session.Session.id };

	throw new DiscoError("TXN_INVALID", "unknown operation type: expected KV, Node, Service, Check or Session");
}

type WireOutcome = {
	readonly Results: readonly WireTxnResult[] | null;
	readonly Errors: readonly { readonly OpIndex: number; readonly What: string }[] | null;
};

function outcomeToWire({ results, errors }: TxnOutcome): WireOutcome {
	return {
		Results: errors.length > 0 ? null : results.map(resultToWire),
		Errors: errors.length === 0 ? null : errors.map(({ operation, what }) => ({ OpIndex: operation, What: what })),
	};
}

function outcomeFromWire({ Results, Errors }: WireOutcome): TxnOutcome {
	return {
		results: (Results ?? []).flatMap(resultFromWire),
		errors: (Errors ?? []).map(({ OpIndex, What }) => ({ operation: OpIndex, what: What })),
	};
}

const noResult: WireTxnResult = { KV: null, Node: null, Service: null, Check: null };

/**
 * Converts the result of one operation to its message. A key's value is sent only if the operation read it; otherwise
 * it is nil. An empty value that was read stays empty, so that the receiver can tell the two cases apart.
 */
function resultToWire(result: TxnResult): WireTxnResult {
	switch (result.kind) {
		case "kv":
			return { ...noResult, KV: result.withValue ? result.record : { ...result.record, value: null } };
		case "node":
			return { ...noResult, Node: result.record };
		case "service":
			return { ...noResult, Service: result.record };
		case "check":
			return { ...noResult, Check: result.record };
	}
}

/**
 * Converts a message to a list with its result, or to an empty list if no field is set. A service's node name is left
 * empty, because the message does not include it and the API does not show it.
 */
function resultFromWire({ KV, Node, Service, Check }: WireTxnResult): TxnResult[] {
	if (KV !== null) return [{ kind: "kv", record: toKvRecord(KV), withValue: KV.value !== null }];
	if (Node !== null) return [{ kind: "node", record: Node }];
	if (Service !== null) return [{ kind: "service", record: { ...Service, node: "" } }];
	if (Check !== null) return [{ kind: "check", record: Check }];
	return [];
}
