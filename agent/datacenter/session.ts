import { formatDuration, tryParseDurationMs } from "../../lib/duration.ts";
import type { Clock, Random, Timer } from "../../lib/env/index.ts";
import { uuid } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import {
	createWriteOrigin,
	type Leadership,
	requireLeadership,
	type Server,
	type SessionEndpoints,
	type SessionLocks,
	type SessionRequest,
} from "../endpoints/index.ts";
import type { SessionContent, SessionRecord, StateStore } from "../state/index.ts";
import type { LockDelays } from "./lock-delays.ts";

/**
 * The check that gossip maintains for each member. By default a session is bound to this check on its node, unless the
 * request lists its own node checks.
 */
const serfHealth = "serfHealth";
const ttlMinMsDefault = 10_000;
const ttlMaxMs = 24 * 3600_000;
/** A session expires after its TTL times this factor, so that a late renewal still counts. */
const ttlGraceFactor = 2;
/** Maximum number of locked keys that `locks` lists for each session. */
const keysMax = 1_000;
/** The delay before retrying a failed attempt to destroy an expired session. */
const retryMs = 1_000;

/** Serves `/v1/session/...` from this server's state, and enforces TTLs and lock-delays. */
export function sessionEndpoints(
	server: Server,
	deps: {
		readonly clock: Clock;
		readonly random: Random;
		readonly lockDelays: LockDelays;
		readonly leadership?: Leadership;
		/** The shortest TTL that is accepted (default: 10 s). */
		readonly sessionTtlMinMs?: number;
		readonly logger: Logger;
	},
): SessionEndpoints {
	const { store } = server;
	const { clock, random, lockDelays, leadership, sessionTtlMinMs: ttlMinMs = ttlMinMsDefault, logger } = deps;
	const isLeader = () => leadership?.isLeader() ?? true;

	const timers = new Map<string, Timer>();
	/** The times at which sessions end unless they are renewed, in milliseconds since the Unix epoch. */
	const expiries = new Map<string, number>();

	/** Restarts the session's TTL. */
	function renew(session: SessionRecord): void {
		cancelExpiry(session.id);
		if (!isLeader()) return;
		const ttlMs = tryParseDurationMs(session.ttl) ?? 0;
		if (ttlMs > 0) expireAfter(ttlMs * ttlGraceFactor, session.id);
	}

	function expireAfter(delayMs: number, id: string): void {
		expiries.set(id, clock.nowMs() + delayMs);
		timers.set(
			id,
			clock.after(delayMs, () => {
				const options = { datacenter: "", token: "", note: "the TTL expired" };
				server
					.write(options, { kind: "session-destroy", id, origin: createWriteOrigin(options, clock) })
					// The write fails if the datacenter has no quorum or the log is full, so try again later.
					.catch((error: unknown) => {
						logger.warn("failed to end an expired session; trying again", { session: id, error: errorMessage(error) });
						if (isLeader()) expireAfter(retryMs, id);
					});
			}),
		);
	}

	function cancelExpiry(id: string): void {
		timers.get(id)?.cancel();
		timers.delete(id);
		expiries.delete(id);
	}

	/**
	 * Restarts the TTLs of all sessions after a server restart, a snapshot restore or a leader change. Renewals are not
	 * replicated, so a new leader does not know how much time is left and has to grant the full TTL. Only the leader runs
	 * TTL timers.
	 */
	function renewAll(): void {
		for (const id of [...timers.keys()]) cancelExpiry(id);
		if (!isLeader()) return;
		for (const session of store.sessions().value) renew(session);
	}

	store.observe({
		sessionCreated: renew,
		sessionEnded: ({ session, keys }) => {
			cancelExpiry(session.id);
			lockDelays.begin(keys, session.lockDelayMs);
		},
		onRestored: renewAll,
	});
	leadership?.observe(renewAll);
	renewAll();

	return {
		async create(request, options) {
			const session = { ...sessionContent(request, uuid(random), ttlMinMs), createdMs: Math.floor(clock.nowMs()) };
			try {
				await server.write(options, { kind: "session-create", session, origin: createWriteOrigin(options, clock) });
			} catch (error) {
				const code = errorCode(error);
				if (code !== "SESSION_INVALID" && code !== "NODE_UNKNOWN") throw error;
				throw new DiscoError(code, `apply failed: ${errorMessage(error)}`);
			}
			return session.id;
		},
		async destroy(id, options) {
			await server.write(options, { kind: "session-destroy", id, origin: createWriteOrigin(options, clock) });
		},
		async renew(id) {
			requireLeadership(leadership);
			const session = store.session(id).value;
			if (session !== undefined) renew(session);
			return session;
		},
		get: (id, options) => server.read(options, (watchSet) => store.session(id, watchSet)),
		list: (options) => server.read(options, (watchSet) => store.sessions(watchSet)),
		node: (name, options) =>
			server.read(options, (watchSet) => {
				const { index, value } = store.sessions(watchSet);
				const lowerName = name.toLowerCase();
				const keep = ({ node }: SessionRecord) => node.toLowerCase() === lowerName;
				return { index, value: server.selections.select(value, `node ${lowerName}`, keep) };
			}),
		locks: (options) =>
			server.read({ ...options, minIndex: 0 }, () => {
				const { index, value } = store.sessions();
				return { index, value: value.map((session) => withLocks(session, store, expiries.get(session.id) ?? 0)) };
			}),
		nodeChecksOf: (session) => session.nodeChecks,
	};
}

function withLocks(session: SessionRecord, store: StateStore, expiresMs: number): SessionLocks {
	const { id, name, node, behavior, ttl, lockDelayMs, createdMs = 0 } = session;
	const keys = store.heldKeys(id, keysMax);
	return { id, name, node, behavior, ttl, lockDelayMs, createdMs, expiresMs, keys };
}

function sessionContent(request: SessionRequest, id: string, ttlMinMs: number): SessionContent {
	const { name, node, lockDelayMs, ttl, nodeChecks = [serfHealth], serviceChecks } = request;

	const ttlMs = ttl === "" ? 0 : tryParseDurationMs(ttl);
	if (ttlMs === undefined) throw invalid(`Session TTL '${ttl}' invalid: use a duration such as 10s or 5m`);
	if (ttlMs !== 0 && (ttlMs < ttlMinMs || ttlMs > ttlMaxMs))
		throw invalid(
			`Invalid Session TTL '${ttl}', must be between [${formatDuration(ttlMinMs)}=${formatDuration(ttlMaxMs)}]`,
		);

	const behavior = request.behavior === "" ? "release" : request.behavior;
	if (behavior !== "release" && behavior !== "delete")
		throw invalid(`Invalid Behavior setting '${behavior}'; use release or delete`);

	const { oldChecks } = request;
	const legacyFields = oldChecks === undefined ? {} : { oldChecks };
	return { id, name, node, behavior, lockDelayMs, ttl, nodeChecks, serviceChecks, ...legacyFields };
}

function invalid(message: string): DiscoError {
	return new DiscoError("SESSION_INVALID", message);
}
