import { InOrder } from "../../lib/async/in-order.ts";
import { inSlices } from "../../lib/async/in-slices.ts";
import { collectInSteps, pauseCounter, type Steps, someInSteps } from "../../lib/async/steps.ts";
import type { Clock } from "../../lib/env/index.ts";
import { pause } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { consulInternalRecords } from "../../protocol/consul-records.ts";
import { requireDataFormat, type Server, type ServerPool, type SnapshotEndpoints } from "../endpoints/index.ts";
import {
	type CommandResult,
	createStateMachine,
	decodeSnapshotRecords,
	encodeRestoreOptions,
	isSecretRecord,
	secretsFormat,
} from "../fsm/index.ts";
import type { ReplicatedLog } from "../raft/index.ts";
import { globalManagement } from "../security/policy/index.ts";
import { decodeArchive, encodeArchive } from "./archive.ts";
import { encodeConsulState, isConsulState } from "./consul/consul-state.ts";
import { encodeWithLiveRegistrations } from "./live-registrations.ts";

const pieceSizeBytes = 64 * 1024;
/**
 * The lowest data format in which a restore can preserve the enrollment (the cluster's agents, join tokens and CAs).
 * Servers with an older format would overwrite the enrollment with the snapshot's, and their state would then diverge
 * from that of the other servers.
 */
const keptEnrollmentFormat = 4;

/** Serves `/v1/snapshot` from this server's state. */
export function snapshotEndpoints(
	server: Server,
	deps: {
		readonly log: ReplicatedLog<CommandResult>;
		readonly pool: ServerPool | undefined;
		readonly clock: Clock;
		readonly logger: Logger;
		/** Restores the snapshot's whole catalog, as Consul does. */
		readonly compat: boolean;
	},
): SnapshotEndpoints {
	const { log, pool, clock, logger, compat } = deps;
	/** Restores run one at a time, because each needs twice as much memory as the whole state. */
	const restores = new InOrder();

	/**
	 * Converts the state of a Consul snapshot to disco's format. This runs before the restore begins, so an invalid
	 * snapshot leaves the current state untouched.
	 */
	async function convertFromConsul(state: Uint8Array): Promise<Uint8Array> {
		const skipped = new Map<string, number>();
		const pieces = await inSlices(encodeConsulState(state, skipped), nodeClock);

		// Consul's internal records hold no user data, so they are not worth reporting.
		const lost = [...skipped].filter(([name]) => !consulInternalRecords.has(name));
		const leftOut = lost.map(([name, count]) => `${name} (${count})`).join(", ");
		logger.info("restoring a Consul snapshot", { "records left out": leftOut || "none" });
		return inSlices(joinPieces(pieces), nodeClock);
	}

	/** Decodes every record, so it fails like `validateAndSplit`. */
	function keepRegistrations(state: Uint8Array, index: number): Steps<Uint8Array[]> {
		return encodeWithLiveRegistrations(() => decodeSnapshotRecords(state), index, server.store.catalogSnapshot());
	}

	/**
	 * Returns the options for a restore. A cluster created by `disco cluster init` keeps its agents, join tokens and CAs,
	 * and the caller's management token.
	 */
	function restoreOptionsFor(secretId: string): { readonly options?: Uint8Array } {
		const { enrollment, acl } = server.store;
		if (enrollment.get().value === undefined) return {};
		requireDataFormat(pool, keptEnrollmentFormat, "restoring a snapshot in this cluster");

		const token = acl.tokens.withSecret(secretId).value;
		const isManagement = token?.policies.includes(globalManagement.id) === true;
		return { options: encodeRestoreOptions({ accessorId: isManagement ? token.accessorId : "" }) };
	}

	/** Fails with `SERVERS_OUTDATED` if a state has secrets that one of the servers could not load. */
	async function requireSupportedSecrets(state: Uint8Array): Promise<void> {
		if ((pool?.dataFormat?.() ?? secretsFormat) >= secretsFormat) return;
		if (await inSlices(someInSteps(decodeSnapshotRecords(state), isSecretRecord), clock))
			requireDataFormat(pool, secretsFormat, "restoring a snapshot with secret keys");
	}

	return {
		async save(options) {
			// Let a large recursive delete finish in slices first. Taking the snapshot would otherwise finish it in one
			// blocking step.
			await server.store.settled();
			const snapshot = await server.read({ ...options, minIndex: 0 }, () => ({
				index: Math.max(1, log.state().appliedIndex),
				value: createStateMachine(server.store).snapshot(),
			}));

			const { index } = snapshot;
			// Collect all pieces first, because an archive stores the size before the content.
			const state = await inSlices(collectInSteps(snapshot.value), clock);
			return { archive: encodeArchive({ index, term: log.state().term, nowMs: clock.nowMs() }, state), index };
		},
		async restore(archive, options) {
			await server.admit(options);
			return restores.run(async () => {
				const { meta, state } = await decodeArchive(archive);
				const saved = isConsulState(state) ? await convertFromConsul(state) : state;
				await requireSupportedSecrets(saved);
				const pieces = await inSlices(compat ? validateAndSplit(saved) : keepRegistrations(saved, meta.Index), clock);
				const yieldToEventLoop = () => pause(0, clock);
				await log.restore({ pieces, newestIndex: meta.Index, yieldToEventLoop, ...restoreOptionsFor(options.token) });
			});
		},
	};
}

/**
 * Verifies that this version can decode every record of a state, and splits the state into pieces. During an upgrade, a
 * state that only the newer servers can fully read would otherwise be restored, and the servers would diverge. Fails
 * with `SNAPSHOT_INVALID` or `DATA_NEWER`.
 */
function* validateAndSplit(state: Uint8Array): Steps<Uint8Array[]> {
	const isPauseDue = pauseCounter();
	for (const _record of decodeSnapshotRecords(state)) if (isPauseDue()) yield;
	return splitIntoPieces(state);
}

function* joinPieces(pieces: readonly Uint8Array[]): Steps<Uint8Array> {
	const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
	let at = 0;
	for (const piece of pieces) {
		whole.set(piece, at);
		at += piece.length;
		yield;
	}
	return whole;
}

function splitIntoPieces(bytes: Uint8Array): Uint8Array[] {
	const pieces: Uint8Array[] = [];
	for (let from = 0; from < bytes.length; from += pieceSizeBytes)
		pieces.push(bytes.subarray(from, from + pieceSizeBytes));
	return pieces;
}
