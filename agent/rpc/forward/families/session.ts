import { DiscoError } from "../../../../lib/errors.ts";
import type { Infer } from "../../../../lib/msgpack/index.ts";
import type { Endpoints, SessionEndpoints, SessionLocks, SessionRequest } from "../../../endpoints/index.ts";
import type { SessionRecord } from "../../../state/index.ts";
import { recordContent, type SessionMessage, sessionMsgpack, toSessionRecord } from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import { bindHandler, type ServedMethod } from "../../wire/rpc.ts";
import type { indexedLocks } from "../../wire/structs.ts";
import { type Caller, sendRead, sendWrite, servedRead, toQueryMeta, toWriteOptions } from "../caller.ts";

/**
 * The checks of a session whose request does not specify any. The calling agent must fill them in, because the server
 * applies no default.
 */
const nodeChecksDefault = ["serfHealth"];

/** Returns session endpoints that send each call to a server. */
export function sessionClient(caller: Caller): SessionEndpoints {
	return {
		create: (request, options) =>
			sendWrite(caller, methods.sessionApply, { Op: "create", Session: requestToWire(request) }, options),
		async destroy(id, options) {
			const Session = { ...sessionMsgpack.zero, id };
			await sendWrite(caller, methods.sessionApply, { Op: "destroy", Session }, options);
		},
		async renew(id, { datacenter, token }) {
			const argument = {
				...methods.sessionRenew.argument.zero,
				...idFields(id),
				Datacenter: datacenter || caller.datacenter,
				Token: token,
			};

			// A renewal is marked as a read because it is safe to retry, but only the leader can handle it.
			const { Sessions } = await caller.call(methods.sessionRenew, argument, {
				isRead: true,
				waitMs: 0,
				isForLeader: true,
			});
			return firstSession({ Sessions });
		},
		get: (id, options) =>
			sendRead(caller, methods.sessionGet, { fields: idFields(id), options, extract: firstSession }),
		list: (options) => sendRead(caller, methods.sessionList, { fields: {}, options, extract: allSessions }),
		node: (name, options) =>
			sendRead(caller, methods.sessionsOfNode, { fields: { Node: name }, options, extract: allSessions }),
		locks: (options) => sendRead(caller, methods.sessionLocks, { fields: {}, options, extract: locksFromWire }),
		nodeChecksOf: (session) => session.nodeChecks,
	};
}

/** Returns the RPC methods that receive the calls of `sessionClient` on a server. */
export function sessionServed({ session }: Endpoints): ServedMethod[] {
	if (session === undefined) return [];

	return [
		bindHandler(methods.sessionApply, async (argument) => {
			const { Op, Session } = argument;
			const options = toWriteOptions(argument);

			if (Op === "create") return session.create(requestFromWire(Session), options);
			if (Op !== "destroy") throw new DiscoError("SESSION_INVALID", `Invalid session operation '${Op}'`);
			if (Session.id === "") throw new DiscoError("SESSION_INVALID", "Must provide ID");
			await session.destroy(Session.id, options);
			return "";
		}),
		bindHandler(methods.sessionRenew, async (argument) => {
			const renewed = await session.renew(readSessionId(argument), toWriteOptions(argument));
			const meta = toQueryMeta({ index: Math.max(1, renewed?.modifyIndex ?? 1), knownLeader: true, lastContactMs: 0 });
			return { ...meta, Sessions: renewed === undefined ? null : [renewed] };
		}),
		servedRead(
			methods.sessionGet,
			(argument, options) => session.get(readSessionId(argument), options),
			(found) => ({ Sessions: found === undefined ? null : [found] }),
		),
		servedRead(methods.sessionList, (_, options) => session.list(options), sessionsToWire),
		servedRead(methods.sessionLocks, (_, options) => session.locks(options), locksToWire),
		servedRead(methods.sessionsOfNode, ({ Node }, options) => session.node(Node, options), sessionsToWire),
	];
}

type Sessions = { readonly Sessions: readonly SessionMessage[] | null };

function firstSession({ Sessions }: Sessions): SessionRecord | undefined {
	const [first] = Sessions ?? [];
	return first === undefined ? undefined : toSessionRecord(first);
}

function allSessions({ Sessions }: Sessions): readonly SessionRecord[] {
	return (Sessions ?? []).map(toSessionRecord);
}

type WireLocks = Pick<Infer<typeof indexedLocks>, "Sessions">;

function locksToWire(sessions: readonly SessionLocks[]): WireLocks {
	return {
		Sessions: sessions.map((session) => ({
			ID: session.id,
			Name: session.name,
			Node: session.node,
			Behavior: session.behavior,
			TTL: session.ttl,
			LockDelay: Math.round(session.lockDelayMs),
			Created: session.createdMs,
			Expires: Math.round(session.expiresMs),
			Keys: session.keys,
		})),
	};
}

function locksFromWire({ Sessions }: WireLocks): readonly SessionLocks[] {
	return (Sessions ?? []).map((session) => ({
		id: session.ID,
		name: session.Name,
		node: session.Node,
		behavior: session.Behavior === "delete" ? "delete" : "release",
		ttl: session.TTL,
		lockDelayMs: session.LockDelay,
		createdMs: session.Created,
		expiresMs: session.Expires,
		keys: session.Keys ?? [],
	}));
}

function sessionsToWire(sessions: readonly SessionRecord[]): Sessions {
	return { Sessions: sessions };
}

/** Puts the session's ID in both fields, because servers before Consul 1.7 read it from `Session`. */
function idFields(id: string) {
	return { SessionID: id, Session: id };
}

function readSessionId({ SessionID, Session }: { readonly SessionID: string; readonly Session: string }): string {
	return SessionID || Session;
}

function requestToWire(request: SessionRequest): SessionMessage {
	return { ...sessionMsgpack.zero, ...request, nodeChecks: request.nodeChecks ?? nodeChecksDefault };
}

function requestFromWire(message: SessionMessage): SessionRequest {
	if (message.node === "") throw new DiscoError("SESSION_INVALID", "Must provide Node");
	const { id: _, nodeChecks, ...request } = recordContent(message);
	return { ...request, nodeChecks: nodeChecks ?? [] };
}
