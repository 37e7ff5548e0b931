import { backoffMs } from "../../../lib/async/backoff.ts";
import { type Clock, pause, type Random } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { exportPublicKey } from "../../../lib/x509/index.ts";
import type { EnrollmentEndpoints, FollowReport, FollowResult } from "../../endpoints/index.ts";
import { caId, changeIdentity, findSignerId, type Identity, readIdentity } from "../identity/index.ts";

/** How long the blocking query waits for a change. */
const waitMsMax = 300_000;
/**
 * The shorter wait that applies while a server reports agents without TLS, so that the leader's list of them stays
 * current.
 */
const plainWaitMsMax = 5_000;
/** The delay after the first failure. It doubles each time, up to the maximum. */
const retryDelay = { firstMs: 1_000, maxMs: 60_000 };
/** The number of consecutive failures after which a warning is logged. */
const failuresBeforeWarning = 8;
/**
 * After this many consecutive failures, `onLost` is called: the agent may have missed a change that it needs in order
 * to reach the servers.
 */
const failuresBeforeLost = 3;

export interface ClusterFollower {
	stop(): void;
	/** Reports to the leader immediately that the certificate has changed. */
	reportAgain(): void;
}

/**
 * Watches the cluster's CAs, keys and security stage with a blocking query to the leader. Changed CAs are stored in the
 * identity file. Each query also reports to the leader which certificates and keys this agent uses.
 */
export function followCluster(
	dataDir: string,
	parts: {
		readonly enrollment: () => EnrollmentEndpoints | undefined;
		/** Returns the agent's own token. */
		readonly token: () => string;
		/** Makes the agent use the changed identity. */
		readonly onChanged: () => Promise<void>;
		/**
		 * Returns additional fields for the report. `plainPeers` lists the agents that still connect to this server without
		 * TLS.
		 */
		readonly report: () => Pick<FollowReport, "stage" | "plainPeers">;
		/** Called with each reply, once its CAs are in use. */
		readonly onFollowed: (response: FollowResult) => Promise<void> | void;
		/** Called after several consecutive failures, with the reason for the last one. */
		readonly onLost: (error: unknown) => void;
		readonly clock: Clock;
		readonly random: Random;
		readonly logger: Logger;
	},
): ClusterFollower {
	const { enrollment, token, onChanged, onFollowed, onLost, clock, random, logger } = parts;
	const stopping = new AbortController();
	const { signal: stopped } = stopping;

	/** Aborts the current call. */
	let currentCall = new AbortController();
	let index = 0;
	/** The CAs that connections use. They can differ from those in the file if a reload has failed. */
	let trusted = readIdentity(dataDir)?.authorities ?? [];

	async function followOnce(): Promise<void> {
		currentCall = new AbortController();
		const { signal } = currentCall;
		const identity = readIdentity(dataDir);
		const endpoints = enrollment();
		if (identity === undefined || endpoints === undefined) return;

		const report = { ...buildReport(identity, trusted), ...parts.report() };
		const maxWaitMs = report.plainPeers === undefined ? waitMsMax : plainWaitMsMax;
		const options = { datacenter: "", token: token(), consistency: "default", maxWaitMs, signal } as const;
		const response = await endpoints.follow(report, { ...options, minIndex: index });

		const { authorities } = response.value;
		if (authorities.join() !== trusted.join()) {
			await changeIdentity(dataDir, (current) => ({ ...current, authorities }));
			await onChanged();
			trusted = authorities;
			logger.info("the cluster's CAs have changed", { authorities: authorities.length });
		}

		await onFollowed(response.value);
		// Advance the index only now, so that a failed step is retried. Reset it if it went backwards, which can happen
		// after a snapshot restore.
		index = response.index < index ? 0 : response.index;
	}

	async function run(): Promise<void> {
		let failures = 0;
		while (!stopped.aborted) {
			try {
				await followOnce();
				failures = 0;
				// Start the next blocking query immediately. If the index is 0, as it is while the agent has no identity, the
				// query would not block, so pause first.
				if (index > 0) continue;
			} catch (error) {
				// The call was aborted by `stop` or `reportAgain`, which is not a failure.
				if (currentCall.signal.aborted) continue;

				failures++;
				if (failures % failuresBeforeLost === 0) onLost(error);
				// Short interruptions are normal when the leader changes, and while the servers are upgraded.
				const level = failures === failuresBeforeWarning ? "warn" : "debug";
				logger[level]("failed to follow cluster changes; trying again", { error: errorMessage(error) });
			}

			const pauseMs = backoffMs(retryDelay, failures + 1);
			await pause(pauseMs * (0.5 + random.next()), clock, stopped);
		}
	}

	void run();

	return {
		stop() {
			stopping.abort();
			currentCall.abort();
		},
		reportAgain: () => currentCall.abort(),
	};
}

function buildReport(identity: Identity, trusted: readonly string[]): FollowReport {
	return {
		nodeId: identity.nodeId,
		node: identity.node,
		trusts: trusted.map(caId),
		signerId: findSignerId(identity),
		publicKey: exportPublicKey(identity.privateKey),
	};
}
