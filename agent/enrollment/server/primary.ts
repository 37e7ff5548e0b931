import { backoffMs } from "../../../lib/async/backoff.ts";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { FollowReport, FollowResult, Leadership, Server, WriteOptions } from "../../endpoints/index.ts";
import type { EnrollmentContent, EnrollmentRecord } from "../../state/index.ts";
import {
	caId,
	createAgentKey,
	datacenterEntry,
	datacenterSigner,
	findSignerId,
	inheritValueKeys,
	parseDatacenterId,
	type SignerAccess,
	sealFor,
} from "../identity/index.ts";
import type { PrimaryConnection } from "./datacenter.ts";
import type { Followers } from "./follow.ts";
import { pendingAgentNeed } from "./rotation.ts";

/** Time that a new leader needs to learn which agents are reachable. */
const settleMs = 10_000;
/** How long a blocking query to the primary datacenter normally waits for a change. */
const waitMs = 300_000;
/**
 * A shorter wait that applies while this datacenter's agents are still catching up with a change, so that their
 * progress is reported promptly. It doubles with each query, because an offline agent can hold up the change for
 * months.
 */
const catchUpWait = { firstMs: 1_000, maxMs: 30_000 };
const retryDelay = { firstMs: 1_000, maxMs: 60_000 };
/**
 * A single warning is logged after this many consecutive failures. All other failures are logged at debug level,
 * because the primary datacenter may be unavailable for days.
 */
const failuresBeforeWarning = 8;
const localWrite: WriteOptions = { datacenter: "", token: "" };

/**
 * Keeps a secondary datacenter's CAs in sync with the primary datacenter while this server is the leader. When the
 * primary rotates its CA, this datacenter has a new intermediate CA signed by it, and the local agents renew their
 * certificates. The primary removes its old CA only after this datacenter reports that all of them have done so.
 */
export function followPrimary(
	server: Server,
	deps: {
		/** Returns undefined in the primary datacenter. */
		readonly primary: () => PrimaryConnection | undefined;
		readonly datacenter: string;
		readonly followers: Followers;
		readonly signerAccess: () => SignerAccess;
		readonly leadership: Leadership | undefined;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): void {
	const { primary, datacenter, followers, leadership, clock, logger } = deps;
	const table = () => server.store.enrollment;
	const node = datacenterEntry(datacenter);
	let cancellation: AbortController | undefined;

	/**
	 * Builds this datacenter's report to the primary, which treats it like a single agent. `trusts` lists the CAs that
	 * all reachable local agents trust. `signerId` identifies the CA that signed this datacenter's CA, but stays empty
	 * until all local agents have renewed their certificates.
	 */
	function buildReport(record: EnrollmentRecord): FollowReport {
		const followersById = followers.all();
		const agents = table()
			.admissions()
			.filter(({ isRemoved }) => !isRemoved);

		const isTrustedByAll = (id: string) =>
			agents.every(({ nodeId }) => {
				const follower = followersById.get(nodeId);
				return follower?.isReachable !== true || follower.report.trusts.includes(id);
			});

		// `pendingAgentNeed` checks certificates only during a rotation, so pass it a record that has one.
		const renewing = { ...record, rotation: { startedMs: 0, isUrgent: false } };
		const haveAllRenewed = agents.every(
			(each) => pendingAgentNeed(renewing, each, followersById.get(each.nodeId), clock.nowMs()) === undefined,
		);

		return {
			nodeId: parseDatacenterId(record.signer.certificate),
			node,
			publicKey: "",
			trusts: record.authorities.map(caId).filter(isTrustedByAll),
			signerId: haveAllRenewed ? findIssuerId(record) : "",
		};
	}

	/** Creates a new CA for this datacenter, signed by the primary datacenter's current CA. */
	async function renewCa(record: EnrollmentRecord, { renew }: PrimaryConnection): Promise<Partial<EnrollmentContent>> {
		const privateKey = createAgentKey();
		const applicant = { node, nodeId: parseDatacenterId(record.signer.certificate), privateKey };
		const { certificate, authorities } = await renew(applicant, record.authorities);

		const pem = privateKey.export({ type: "pkcs8", format: "pem" }).toString();
		const { sealKey, ...signer } = datacenterSigner(certificate, pem);

		// Encrypt the key that unlocks the new CA separately for each server.
		const sealKeys: Record<string, string> = {};
		for (const { nodeId, kind, isRemoved, publicKey } of table().admissions())
			if (kind === "server" && !isRemoved && publicKey !== undefined) sealKeys[nodeId] = sealFor(publicKey, sealKey);

		const sealedValueKeys = inheritValueKeys(record.signer, deps.signerAccess(), sealKey);
		return { authorities, signer: { ...signer, sealKeys, sealedValueKeys } };
	}

	/** Applies the primary datacenter's list of CAs, and renews this datacenter's CA if the primary has a new signer. */
	async function applyPrimaryCas(
		record: EnrollmentRecord,
		result: FollowResult,
		connection: PrimaryConnection,
	): Promise<void> {
		const { modifyIndex: index, createIndex: _, ...content } = record;
		const { authorities, signerId } = result;

		const hasNewSigner = signerId !== findIssuerId(record);
		if (!hasNewSigner && authorities.join() === record.authorities.join()) return;

		const change = hasNewSigner ? await renewCa(record, connection) : { authorities };
		const set = { kind: "set", content: { ...content, ...change }, index } as const;
		if (!(await server.write(localWrite, { kind: "enrollment", change: set })))
			throw new DiscoError("MEMBERSHIP_CHANGED", "another change was made at the same time");

		logger.info(
			hasNewSigner
				? "the primary datacenter signed a new CA for this datacenter"
				: "the primary datacenter's CAs have changed",
		);
	}

	async function run(signal: AbortSignal): Promise<void> {
		let index = 0;
		let failures = 0;
		let catchUpRounds = 1;

		// Wait for the local agents to report to this new leader.
		await pause(settleMs, clock, signal);
		while (!signal.aborted) {
			try {
				const record = table().get().value;
				const connection = primary();
				if (record !== undefined && connection !== undefined) {
					const report = buildReport(record);
					const isCatchingUp = areAgentsCatchingUp(report, record);

					const maxWaitMs = isCatchingUp ? backoffMs(catchUpWait, catchUpRounds) : waitMs;
					const options = blockingQueryOptions(connection, index, maxWaitMs, signal);
					const result = await connection.enrollment().follow(report, options);

					await applyPrimaryCas(record, result.value, connection);
					catchUpRounds = isCatchingUp && result.index === index ? catchUpRounds + 1 : 1;
					// A restored snapshot can lower the primary's index. Start over at 0 then, so that the next query does not
					// block.
					index = result.index < index ? 0 : result.index;
					failures = 0;
					continue;
				}
			} catch (error) {
				if (signal.aborted) return;
				index = 0;
				failures++;
				logFailure(error, failures);
			}
			await pause(backoffMs(retryDelay, failures + 1), clock, signal);
		}
	}

	function logFailure(error: unknown, consecutiveFailures: number): void {
		const level = consecutiveFailures === failuresBeforeWarning ? "warn" : "debug";
		logger[level]("failed to sync with the primary datacenter's CAs; retrying", { error: errorMessage(error) });
	}

	// Stops any running loop, and starts a new one if this server leads a secondary datacenter.
	function restart(): void {
		cancellation?.abort();
		if (leadership?.isLeader() === false || primary() === undefined) return;
		cancellation = new AbortController();
		void run(cancellation.signal);
	}

	leadership?.observe(restart);
	restart();
}

/** Returns whether some local agents still have to renew their certificates, or do not trust all CAs yet. */
function areAgentsCatchingUp(report: FollowReport, record: EnrollmentRecord): boolean {
	return report.signerId === "" || report.trusts.length < record.authorities.length;
}

/** Returns the options for a query that waits until the primary datacenter's index exceeds `minIndex`. */
function blockingQueryOptions(connection: PrimaryConnection, minIndex: number, maxWaitMs: number, signal: AbortSignal) {
	const { token } = connection;
	const { datacenter } = connection.datacenter;
	return { datacenter, token, consistency: "default", minIndex, signal, maxWaitMs } as const;
}

/** Returns the `caId` of the key that signed this datacenter's CA. */
function findIssuerId({ signer, authorities }: EnrollmentRecord): string {
	return findSignerId({ certificate: signer.chain.join(""), authorities });
}
