import { InOrder } from "../../lib/async/in-order.ts";
import { inSlices } from "../../lib/async/in-slices.ts";
import { collectInSteps, pauseCounter, type Steps } from "../../lib/async/steps.ts";
import type { Clock } from "../../lib/env/index.ts";
import { pause } from "../../lib/env/index.ts";
import { consulRecordsOfServers } from "../../lib/formats/consul-records.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { requireDataFormat, type Server, type ServerPool, type SnapshotEndpoints } from "../endpoints/index.ts";
import { type CommandResult, keepingEnrollment, snapshotRecordsOf, stateMachine } from "../fsm/index.ts";
import type { ReplicatedLog } from "../raft/index.ts";
import { globalManagement } from "../security/policy/index.ts";
import { decodeArchive, encodeArchive } from "./archive.ts";
import { encodeConsulState, isConsulState } from "./consul/consul-state.ts";

const pieceSizeBytes = 64 * 1024;
/** Servers of older data formats would replace the enrollment, and then differ from the others. */
const keptEnrollmentFormat = 4;

/** Answers `/v1/snapshot` from this server's state. */
export function snapshotEndpoints(
	server: Server,
	parts: {
		readonly log: ReplicatedLog<CommandResult>;
		readonly pool: ServerPool | undefined;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): SnapshotEndpoints {
	const { log, pool, clock, logger } = parts;
	/** Restores run one at a time, because each needs memory for twice the whole state. */
	const restores = new InOrder();

	/** Converts the state of a snapshot of Consul, before anything is replaced. */
	async function converted(state: Uint8Array): Promise<readonly Uint8Array[]> {
		const skipped = new Map<string, number>();
		const pieces = await inSlices(encodeConsulState(state, skipped), nodeClock);
		const lost = [...skipped].filter(([name]) => !consulRecordsOfServers.has(name));
		const leftOut = lost.map(([name, count]) => `${name} (${count})`).join(", ");
		logger.info("restoring a snapshot of Consul", { "records left out": leftOut || "none" });
		return pieces;
	}

	/** In a cluster of `disco cluster init`, agents, join tokens and authorities stay, and so does the management token of the caller. */
	function optionsFor(secretId: string): { readonly options?: Uint8Array } {
		const { enrollment, acl } = server.store;
		if (enrollment.get().value === undefined) return {};
		requireDataFormat(pool, keptEnrollmentFormat, "restoring a snapshot in this cluster");
		const token = acl.tokens.withSecret(secretId).value;
		const isManagement = token?.policies.includes(globalManagement.id) === true;
		return { options: keepingEnrollment({ accessorId: isManagement ? token.accessorId : "" }) };
	}

	return {
		async save(options) {
			await server.store.settled();
			const taken = await server.read({ ...options, minIndex: 0 }, () => ({
				index: Math.max(1, log.state().appliedIndex),
				value: stateMachine(server.store).snapshot(),
			}));
			const { index } = taken;
			// All pieces are needed first, because an archive has the size before the content.
			const state = await inSlices(collectInSteps(taken.value), clock);
			return { archive: encodeArchive({ index, term: log.state().term, nowMs: clock.nowMs() }, state), index };
		},
		async restore(archive, options) {
			await server.admit(options);
			return restores.run(async () => {
				const { meta, state } = await decodeArchive(archive);
				const pieces = isConsulState(state) ? await converted(state) : await inSlices(checked(state), clock);
				const giveWay = () => pause(0, clock);
				await log.restore({ pieces, newestIndex: meta.Index, giveWay, ...optionsFor(options.token) });
			});
		},
	};
}

/**
 * Returns the pieces of a state that this version can read. Fails with `SNAPSHOT_INVALID` or `DATA_NEWER`. During an upgrade, newer servers could
 * read more than this one, and would then have another state.
 */
function* checked(state: Uint8Array): Steps<Uint8Array[]> {
	const isPauseDue = pauseCounter();
	for (const _record of snapshotRecordsOf(state)) if (isPauseDue()) yield;
	return cut(state);
}

function cut(bytes: Uint8Array): Uint8Array[] {
	const pieces: Uint8Array[] = [];
	for (let from = 0; from < bytes.length; from += pieceSizeBytes)
		pieces.push(bytes.subarray(from, from + pieceSizeBytes));
	return pieces;
}
