import { X509Certificate } from "node:crypto";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import {
	type AgentNeed,
	type CaStatus,
	type Leadership,
	requireDataFormat,
	type Server,
	type ServerPool,
	type WriteOptions,
} from "../../endpoints/index.ts";
import type { AdmissionRecord, EnrollmentContent, EnrollmentRecord, SignerContent } from "../../state/index.ts";
import { caId, createSigner, inheritValueKeys, type SignerAccess, sealFor, unlockSealKey } from "../identity/index.ts";
import { clusterTrustDomain } from "./consul-clients.ts";
import { type Follower, type Followers, renewalWindowMs } from "./follow.ts";

/** Time that a new leader waits before it continues a rotation, so that it can learn which agents are reachable. */
const settleMs = 10_000;
/**
 * Time that a new leader waits before it removes unreachable agents. It is longer than `settleMs`, because an agent
 * that has lost its leader backs off between attempts to reconnect.
 */
const removalSettleMs = 60_000;
/** In an urgent rotation (after a key theft), the time that agents have to trust the new CA. */
const urgentTrustMs = 60_000;
/**
 * In an urgent rotation, the time from its start by which agents must have new certificates. `renewalWindowMs` is added
 * to it, so that large clusters get longer.
 */
const urgentRenewMs = 180_000;
/**
 * Bounds of the pause between two checks of the agents' progress. The pause is the rotation's age divided by
 * `pauseAgeDivisor`, because an offline agent can hold up a rotation for months.
 */
const pauseMsMin = 500;
const pauseMsMax = 30_000;
const pauseAgeDivisor = 20;
/**
 * Maximum number of revoked CAs to remember. Old ones can be forgotten, because their connections were closed when they
 * were revoked.
 */
const revokedMax = 8;
const localWrite: WriteOptions = { datacenter: "", token: "" };

/**
 * Returns what an agent must still do before the rotation can take its next step, or undefined if it is ready: `trust`
 * the new CA, or get a `certificate` from it. An unreachable agent does not hold up the first step, because the old CA
 * has cross-signed the new one, so the agent will accept the new certificates anyway.
 */
export function pendingAgentNeed(
	{ signer, rotation }: EnrollmentContent,
	admission: AdmissionRecord,
	follower: Follower | undefined,
	nowMs: number,
): AgentNeed | undefined {
	if (rotation === undefined || admission.isRemoved) return undefined;

	const report = follower?.isReachable === true ? follower.report : undefined;
	if (rotation.next !== undefined) {
		const isReady = report === undefined || report.trusts.includes(caId(rotation.next.certificate));
		return isReady ? undefined : "trust";
	}

	// Prefer the agent's own report to its admission record, because an agent that was killed during a renewal may still
	// be using its old certificate. An expired certificate no longer depends on the old CA.
	const signerId = report?.signerId ?? admission.signerId;
	const needsNoRenewal = signerId === caId(signer.certificate) || admission.expiresMs <= nowMs;
	return needsNoRenewal ? undefined : "certificate";
}

/**
 * Returns whether an agent might get its new certificate soon. Other datacenters and Consul agents always might,
 * because the leader cannot tell whether they are reachable.
 */
function mayStillRenew(waiting: { readonly admission: AdmissionRecord; readonly isReachable: boolean }): boolean {
	const { kind, isConsul } = waiting.admission;
	return waiting.isReachable || kind === "datacenter" || isConsul === true;
}

/** Returns the `revoked` field of the enrollment record, with the subjects of these CAs added to it. */
function withRevokedCas({ revoked = [], signer }: EnrollmentContent, caCerts: readonly string[]) {
	const subjectOf = (certificate: string) => new X509Certificate(certificate).subject;
	// Never revoke the signer's own subject, or the servers would reject every agent.
	const subjects = caCerts.map(subjectOf).filter((each) => each !== subjectOf(signer.certificate));
	return { revoked: [...subjects, ...revoked].slice(0, revokedMax) };
}

/**
 * Returns the public keys of all servers by node ID, so that a new secret can be encrypted for each of them. Fails with
 * `ROTATION_REFUSED` if a server's key is unknown, unless `isUrgent` is set, in which case that server is skipped.
 */
export function collectServerPublicKeys(
	admissions: readonly AdmissionRecord[],
	followersById: ReadonlyMap<string, Follower>,
	isUrgent: boolean,
): Readonly<Record<string, string>> {
	const keys: Record<string, string> = {};
	for (const { nodeId, node, kind, isRemoved, publicKey, keyHash } of admissions) {
		if (kind !== "server" || isRemoved) continue;

		// Older versions of disco did not store the public key, so fall back to the one that the server reports.
		const key = publicKey ?? followersById.get(nodeId)?.report.publicKey;
		if (key !== undefined && caId(key) === keyHash) keys[nodeId] = key;
		else if (!isUrgent)
			throw new DiscoError(
				"ROTATION_REFUSED",
				`server "${node}" is not connected; start it, or remove it with disco cluster remove ${node}, and try again`,
				{ retryable: true },
			);
	}

	return keys;
}

interface RotationDependencies {
	readonly datacenter: string;
	readonly signerAccess: () => SignerAccess;
	readonly followers: Followers;
	/** Deletes an agent's tokens and rejects its certificate from then on. */
	readonly removeAgent: (node: string) => Promise<void>;
	readonly pool: ServerPool | undefined;
	readonly leadership: Leadership | undefined;
	readonly clock: Clock;
	readonly logger: Logger;
}

/**
 * Rotates the cluster's CA in three steps:
 *
 * 1. `beginRotation` creates the new CA (`rotation.next`), and agents start to trust it.
 * 2. Once they do, the new CA becomes the signer, and agents renew their certificates.
 * 3. Once they have, the old CA is removed.
 *
 * The progress is stored in the replicated state, so any leader can resume a rotation after a crash. An urgent rotation
 * (after a key theft) has deadlines, and removes the agents that miss them.
 */
export function caRotation(server: Server, deps: RotationDependencies) {
	const { leadership, clock, logger } = deps;
	const table = () => server.store.enrollment;
	const isLeader = () => leadership?.isLeader() !== false;
	let leaderSinceMs = clock.monotonicMs();
	let timer: Timer | undefined;

	/** Schedules the next check of the agents' progress, if a rotation is in progress and this server is the leader. */
	function scheduleCheck(): void {
		timer?.cancel();
		const startedMs = table().get().value?.rotation?.startedMs;
		if (startedMs === undefined || !isLeader()) return;

		const pauseMs = Math.min(Math.max((clock.nowMs() - startedMs) / pauseAgeDivisor, pauseMsMin), pauseMsMax);
		timer = clock.after(pauseMs, () => {
			const record = table().get().value;
			if (record === undefined || !isLeader()) return;
			advanceRotation(server, deps, record, leaderSinceMs)
				.catch((error: unknown) =>
					logger.warn("failed to rotate the cluster's CA; retrying", { error: errorMessage(error) }),
				)
				.finally(scheduleCheck);
		});
	}

	leadership?.observe((isLeading) => {
		leaderSinceMs = clock.monotonicMs();
		if (isLeading) scheduleCheck();
	});
	server.store.observe({ onRestored: scheduleCheck });
	scheduleCheck();

	return {
		shareSealKeys: (admission: AdmissionRecord, signer: SignerContent) =>
			shareSealKeys(server, deps, admission, signer),
		async begin(record: EnrollmentRecord, isUrgent: boolean): Promise<void> {
			if (await beginRotation(server, deps, record, isUrgent)) scheduleCheck();
		},
		status: (record: EnrollmentRecord) => buildStatus(server, deps, record),
	};
}

/** Writes a change to the enrollment record. Returns false if the record has changed since it was read. */
export function updateEnrollment(
	server: Server,
	{ modifyIndex, ...record }: EnrollmentRecord,
	change: Partial<EnrollmentContent>,
): Promise<boolean> {
	const content = { ...record, ...change };
	return server.write(localWrite, { kind: "enrollment", change: { kind: "set", content, index: modifyIndex } });
}

/** Returns the agents that are holding up the rotation, and what each of them must do. */
function pendingAgents(server: Server, { followers, clock }: RotationDependencies, record: EnrollmentRecord) {
	const followersById = followers.all();
	return server.store.enrollment.admissions().flatMap((admission) => {
		const follower = followersById.get(admission.nodeId);
		const need = pendingAgentNeed(record, admission, follower, clock.nowMs());
		return need === undefined ? [] : [{ admission, need, isReachable: follower?.isReachable === true }];
	});
}

/** Takes the next step of a rotation if the agents are ready for it. */
async function advanceRotation(
	server: Server,
	deps: RotationDependencies,
	record: EnrollmentRecord,
	leaderSinceMs: number,
): Promise<void> {
	const { signerAccess, removeAgent, clock, logger } = deps;
	const { rotation } = record;
	if (rotation === undefined || clock.monotonicMs() < leaderSinceMs + settleMs) return;

	const { next, ...rotationWithoutNext } = rotation;
	const ageMs = clock.nowMs() - rotation.startedMs;
	const waiting = pendingAgents(server, deps, record);

	// First, make the new CA the signer once the agents trust it.
	if (next !== undefined) {
		const isTrustOverdue = rotation.isUrgent && ageMs > urgentTrustMs;
		if (waiting.length > 0 && !isTrustOverdue) return;

		// Throws if this server would be unable to sign with the new CA.
		const sealKey = unlockSealKey(next, signerAccess());
		// The value keys are passed on only now, because a version without them may have begun the rotation.
		const signer = { ...next, sealedValueKeys: inheritValueKeys(record.signer, signerAccess(), sealKey) };
		if (await updateEnrollment(server, record, { signer, rotation: rotationWithoutNext }))
			logger.info("a new CA now signs the cluster's certificates");
		return;
	}

	// Then remove the old CA once the agents have new certificates. An urgent rotation stops waiting at its deadline, or
	// as soon as none of the remaining agents can be expected to renew.
	const isSettled = clock.monotonicMs() >= leaderSinceMs + removalSettleMs;
	const isRenewalOverdue = ageMs > urgentRenewMs + renewalWindowMs(server);
	const stopsWaiting = rotation.isUrgent && isSettled && (isRenewalOverdue || !waiting.some(mayStillRenew));
	if (waiting.length > 0 && !stopsWaiting) return;

	for (const { admission } of waiting) await removeAgent(admission.node);

	const change = { kind: "set", content: withRotationFinished(record), index: record.modifyIndex } as const;
	if (await server.write(localWrite, { kind: "enrollment", change }))
		logger.info("removed the cluster's old CA", { "agents-removed": waiting.length });
}

/**
 * Returns the record with the signer as its only trusted CA. After an urgent rotation, the old CAs are also revoked.
 */
function withRotationFinished(record: EnrollmentRecord) {
	const { rotation, ...recordWithoutRotation } = record;
	const { certificate } = record.signer;
	const oldCas = record.authorities.filter((each) => each !== certificate);

	return {
		...recordWithoutRotation,
		authorities: [certificate],
		...(rotation?.isUrgent ? withRevokedCas(record, oldCas) : {}),
	};
}

/**
 * Gives a newly admitted server access to the CA keys that it did not receive with its admission, which contained only
 * the key of `admittedWith`. These are the key of the next CA, if a rotation is in progress, and the key of the current
 * signer, if that has changed in the meantime. Retries if the record is changed concurrently.
 */
async function shareSealKeys(
	server: Server,
	{ signerAccess }: RotationDependencies,
	{ nodeId, publicKey = "" }: AdmissionRecord,
	admittedWith: SignerContent,
): Promise<void> {
	const withSealKey = (signer: SignerContent): SignerContent => {
		const sealKey = sealFor(publicKey, unlockSealKey(signer, signerAccess()));
		return { ...signer, sealKeys: { ...signer.sealKeys, [nodeId]: sealKey } };
	};

	for (;;) {
		const record = server.store.enrollment.get().value;
		if (record === undefined) return;

		const { signer, rotation } = record;
		const hasNewSigner = signer.sealedKey !== admittedWith.sealedKey;
		if (!hasNewSigner && rotation?.next === undefined) return;

		const change = {
			...(hasNewSigner ? { signer: withSealKey(signer) } : {}),
			...(rotation?.next === undefined ? {} : { rotation: { ...rotation, next: withSealKey(rotation.next) } }),
		};
		if (await updateEnrollment(server, record, change)) return;
	}
}

/**
 * Starts a rotation, and returns whether it did. If one is already in progress, it is left alone, unless it is being
 * replaced by an urgent one.
 */
async function beginRotation(
	server: Server,
	deps: RotationDependencies,
	record: EnrollmentRecord,
	isUrgent: boolean,
): Promise<boolean> {
	const { datacenter, signerAccess, followers, pool, clock, logger } = deps;
	requireDataFormat(pool, 4, "rotating the CA");

	const { signer, authorities, rotation } = record;
	const escalatesToUrgent = isUrgent && rotation?.isUrgent !== true;
	if (rotation !== undefined && !escalatesToUrgent) return false;

	// In a secondary datacenter, the signer is an intermediate CA, which is not among the trusted roots.
	if (!authorities.includes(signer.certificate))
		throw new DiscoError("ROTATION_REFUSED", "the CA belongs to the primary datacenter; run this command there");

	const nowMs = clock.nowMs();
	// Each CA needs a unique name, because revoking a CA closes the connections whose certificates name it as their
	// issuer.
	const commonName = `disco ${datacenter} ${new Date(nowMs).toISOString()}`;
	const { sealKey: _, ...next } = createSigner(commonName, {
		nowMs,
		servers: collectServerPublicKeys(server.store.enrollment.admissions(), followers.all(), isUrgent),
		// Have the current CA cross-sign the new one, unless its key was stolen.
		...(isUrgent ? {} : { previous: { signer, access: signerAccess() } }),
	});

	if (isUrgent) {
		// Delete all join tokens. They make new agents trust the old CA, with whose key a thief could impersonate a server.
		for (const { id } of server.store.enrollment.tokens())
			await server.write(localWrite, { kind: "enrollment", change: { kind: "token-delete", id } });
	}

	// If this replaces a rotation in progress, drop the CA that was created for it.
	const trusted = authorities.filter((each) => each !== rotation?.next?.certificate);
	const change = {
		authorities: [next.certificate, ...trusted],
		trustDomain: clusterTrustDomain(record),
		rotation: { startedMs: nowMs, isUrgent, next },
	};
	if (!(await updateEnrollment(server, record, change)))
		throw new DiscoError("ROTATION_REFUSED", "another change was made at the same time; try again", {
			retryable: true,
		});

	logger.info("started rotating the cluster's CA", { urgent: isUrgent });
	return true;
}

function buildStatus(server: Server, deps: RotationDependencies, record: EnrollmentRecord): CaStatus {
	const { signer, rotation } = record;
	const activeStep = rotation?.next === undefined ? "renew" : "trust";

	return {
		signerId: caId(signer.certificate),
		step: rotation === undefined ? "none" : activeStep,
		startedMs: rotation?.startedMs ?? 0,
		isUrgent: rotation?.isUrgent === true,
		waiting: pendingAgents(server, deps, record).map(({ admission, need, isReachable }) => ({
			node: admission.node,
			need,
			isReachable,
			isConsul: admission.isConsul === true,
			expiresMs: admission.expiresMs,
		})),
	};
}
