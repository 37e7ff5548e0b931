import { DiscoError } from "../../../../lib/errors.ts";
import type { Author, KvChange, KvEndpoints, KvPage, KvPageEntry, WriteOptions } from "../../../endpoints/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import type { WireKvChange, WireKvPageEntry } from "../../wire/structs.ts";
import { isUnknownMethod } from "../../wire/unknown-method.ts";
import { type Caller, sendRead, sendWrite, servedRead, toWriteOptions } from "../caller.ts";

/**
 * Returns the KV endpoints that Consul does not have, which send each call to a server. `page` lists and searches keys
 * one page at a time, and `change` modifies several keys in one request.
 */
export function discoKvClient(caller: Caller): Required<Pick<KvEndpoints, "page" | "change">> {
	return {
		page: ({ prefix, search, inValues, after, limit }, options) =>
			sendRead(caller, methods.kvPage, {
				fields: { Prefix: prefix, Search: search, InValues: inValues, After: after, Limit: limit },
				options,
				extract: ({ Entries, Next, Total }): KvPage => ({
					entries: (Entries ?? []).map(entryFromWire),
					...(Next === "" ? {} : { next: Next }),
					total: Total,
				}),
			}).catch(explainUnknownMethod),
		async change(change, options) {
			const { isDryRun: IsDry, previewId: PreviewID = "" } = options;
			const fields = { ...changeToWire(change), IsDry, PreviewID, ...originFields(options) };
			const reply = await sendWrite(caller, methods.kvChange, fields, options).catch(explainUnknownMethod);

			const undoObstacle = (["size", "history"] as const).find((each) => each === reply.UndoObstacle);
			const preview = { id: reply.PreviewID, locked: reply.Locked ?? [], ...(undoObstacle && { undoObstacle }) };
			return {
				index: reply.Index,
				created: reply.Created ?? [],
				changed: reply.Changed ?? [],
				equal: reply.Equal ?? [],
				deleted: reply.Deleted ?? [],
				...(reply.ResultsFilteredByACLs ? { filteredByAcls: true } : {}),
				...(preview.id === "" ? {} : { preview }),
			};
		},
	};
}

/**
 * Turns the error for an unknown RPC method into one that HTTP clients see as a 404, as they would from a Consul agent.
 * They can then fall back to requests that all servers support.
 */
export function explainUnknownMethod(error: unknown): never {
	if (!isUnknownMethod(error)) throw error;
	const text =
		"the servers run Consul or an older disco, so they cannot search keys or their history, or change several keys in one request";
	throw new DiscoError("KV_METHOD_UNKNOWN", text, { cause: error });
}

/** Returns the RPC methods that receive the calls of `discoKvClient` on a server. */
export function discoKvServed({ page, change }: KvEndpoints): ServedMethod[] {
	if (page === undefined || change === undefined) return [];

	return [
		servedRead(
			methods.kvPage,
			({ Prefix, Search, InValues, After, Limit }, options) =>
				page({ prefix: Prefix, search: Search, inValues: InValues, after: After, limit: Limit }, options),
			({ entries, next = "", total }) => ({ Entries: entries.map(entryToWire), Next: next, Total: total }),
		),
		bindHandler(methods.kvChange, async (argument) => {
			const { IsDry: isDryRun, PreviewID: previewId } = argument;
			const options = { ...toWriteOptions(argument), ...originOptions(argument), isDryRun, previewId };
			const result = await change(changeFromWire(argument), options);
			return {
				Index: result.index,
				Created: result.created,
				Changed: result.changed,
				Equal: result.equal,
				Deleted: result.deleted,
				ResultsFilteredByACLs: result.filteredByAcls === true,
				PreviewID: result.preview?.id ?? "",
				Locked: result.preview?.locked ?? [],
				UndoObstacle: result.preview?.undoObstacle ?? "",
			};
		}),
	];
}

/**
 * Returns the RPC fields that carry a write's author and note to another agent. The receiver treats the author as
 * unverified until its ACL guard has checked it.
 */
export function originFields({ author, note = "" }: WriteOptions): { readonly Author: string; readonly Note: string } {
	return { Author: author?.name ?? "", Note: note };
}

/** Converts the fields from `originFields` back to write options. */
export function originOptions({ Author: name, Note: note }: { readonly Author: string; readonly Note: string }): {
	readonly author?: Author;
	readonly note?: string;
} {
	return { ...(name === "" ? {} : { author: { name, isVerified: false } }), ...(note === "" ? {} : { note }) };
}

function entryFromWire(entry: WireKvPageEntry): KvPageEntry {
	const { Name: name, IsFolder, Count: count, Size: sizeBytes, Flags: flags, Session: session } = entry;
	if (IsFolder) return { name, count };

	return {
		name,
		sizeBytes,
		flags,
		modifyIndex: entry.ModifyIndex,
		...(session === "" ? {} : { session }),
		...(entry.HasLine ? { line: entry.Line } : {}),
		...(entry.Secret ? { secret: true } : {}),
	};
}

const emptyEntry = {
	Count: 0,
	Size: 0,
	Flags: 0n,
	Session: "",
	ModifyIndex: 0,
	HasLine: false,
	Line: "",
	Secret: false,
};

function entryToWire(entry: KvPageEntry): WireKvPageEntry {
	if ("count" in entry) return { ...emptyEntry, Name: entry.name, IsFolder: true, Count: entry.count };

	const { name, sizeBytes, flags, session = "", modifyIndex, line } = entry;
	return {
		...emptyEntry,
		Name: name,
		IsFolder: false,
		Size: sizeBytes,
		Flags: flags,
		Session: session,
		ModifyIndex: modifyIndex,
		HasLine: line !== undefined,
		Line: line ?? "",
		Secret: entry.secret === true,
	};
}

function changeToWire(change: KvChange): Partial<WireKvChange> {
	switch (change.kind) {
		case "copy": {
			const { kind, from, to, isPrefix, isMove, overwrites } = change;
			return { Kind: kind, From: from, To: to, IsPrefix: isPrefix, IsMove: isMove, Overwrites: overwrites };
		}
		case "import": {
			const Entries = change.entries.map(({ key, value, flags, secret = false }) => ({
				Key: key,
				Value: value,
				Flags: flags,
				Secret: secret,
			}));
			// An older server would ignore the marks, but it rejects an unknown kind.
			const Kind = Entries.some(({ Secret }) => Secret) ? "import-secrets" : "import";
			return { Kind, Entries, Overwrites: change.overwrites };
		}
		case "delete":
			return { Kind: change.kind, Names: change.names };
		case "undo":
			return { Kind: change.kind, Index: change.index };
		case "rollback":
			return { Kind: change.kind, From: change.key, Index: change.index, ExpectedIndex: change.expectedIndex };
	}
}

function changeFromWire(wire: WireKvChange): KvChange {
	const { Kind: kind, From: from, To: to, IsPrefix: isPrefix, IsMove: isMove, Overwrites: overwrites } = wire;

	switch (kind) {
		case "copy":
			return { kind, from, to, isPrefix, isMove, overwrites };
		case "import":
		case "import-secrets":
			// The values are views into the connection's buffer, so copy them before the state store keeps them.
			return {
				kind: "import",
				entries: (wire.Entries ?? []).map(({ Key: key, Value, Flags: flags, Secret: secret }) => ({
					key,
					flags,
					value: (Value ?? new Uint8Array()).slice(),
					...(secret && { secret }),
				})),
				overwrites,
			};
		case "delete":
			return { kind, names: wire.Names ?? [] };
		case "undo":
			return { kind, index: wire.Index };
		case "rollback":
			return { kind, key: from, index: wire.Index, expectedIndex: wire.ExpectedIndex };
		default:
			throw new DiscoError(
				"KV_CHANGE_INVALID",
				`this server does not support changes of kind ${kind}; update disco on the server`,
			);
	}
}
