import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { RaftTransport } from "../../raft/index.ts";
import type { Call, NetworkNode, World } from "./world.ts";

type Response = Awaited<ReturnType<RaftTransport["call"]>>;

/** Delay before a message is retransmitted after packet loss or during a partition. */
const retryMs = 400;
const chunkBytes = 4096;
/** On an unordered network, a duplicate of a call can arrive this much later, when another server may be the leader. */
const lateMsMax = 20_000;

/**
 * Returns a transport for Raft calls between simulated servers. As with TCP, calls of the same kind between two servers
 * (a "lane") arrive in order, and both sides notice a broken connection. If `world.isUnordered` is set, calls arrive in
 * any order, sometimes twice, and sometimes again much later.
 */
export function simulatedTransport(world: World, from: NetworkNode, clock: Clock): RaftTransport {
	/** Arrival time of the last call in each lane. */
	const arrivals = new Map<string, number>();

	return {
		call: (call, state) =>
			new Promise((resolve, reject) => {
				const to = world.networkNodes.get(call.to.address);
				if (to === undefined) return reject(connectionLostError("no such server"));

				const life = to.bootCount;
				// Allow extra time for a snapshot, whose content is in `state`.
				const timeoutMs = call.timeoutMs + (state === undefined ? 0 : state.sizeBytes / 100);
				const timer = clock.after(timeoutMs, () => reject(connectionLostError("the call timed out")));

				const sendReply = (reply: Response) => {
					transmit(
						world,
						{ from: to.id, to: from.id },
						arrivals,
						`${call.to.id} back ${chooseLane(call)}`,
						clock,
						() => {
							timer.cancel();
							resolve(reply);
						},
					);
				};

				// A server that lost its data can come back at the same address with a new ID. Its replies then carry that ID.
				const isDifferentServer = to.peer.id !== call.to.id && world.options.sabotage?.trustsAddresses !== true;
				// Other replies need no sender ID, so avoid copying them.
				const withSender = (reply: Response) => (isDifferentServer ? { ...reply, from: to.peer.id } : reply);
				const failConnection = () => {
					timer.cancel();
					reject(connectionLostError("the connection broke"));
				};

				const pieces = state === undefined ? undefined : [...state.pieces].map((piece) => piece.slice());
				const deliver = () => {
					if (to.bootCount !== life || !to.isUp) return failConnection();
					const chunks = pieces === undefined ? undefined : streamChunks(world, from, to, pieces);
					to.handle(call.request, chunks).then((reply) => sendReply(withSender(reply)), failConnection);
				};

				const path = { from: from.id, to: to.id };
				transmit(world, path, arrivals, `${call.to.id} ${chooseLane(call)}`, to.gatedClock, deliver);

				// On an unordered network, sometimes deliver a duplicate, either soon or much later.
				if (!world.isUnordered || state !== undefined) return;
				const deliverAgain = () => {
					if (to.bootCount === life && to.isUp) to.handle(call.request).catch(() => undefined);
				};
				if (world.chance(0.05)) transmit(world, path, arrivals, "", to.gatedClock, deliverAgain);
				if (world.chance(0.02)) to.gatedClock.after(world.between(0, lateMsMax), deliverAgain);
			}),
	};
}

/** Returns the lane that a call travels in. Calls in the same lane stay in order, as on a single connection. */
function chooseLane({ request }: Call): string {
	if (request.kind !== "append") return request.kind === "snapshot" ? "snapshot" : "votes";
	// An append without entries or a commit index is a heartbeat.
	return request.entries.length === 0 && request.commitIndex === 0 ? "heartbeats" : "entries";
}

/**
 * Calls `arrive` after the network's delay, and keeps retrying while the path is partitioned. Messages with an empty
 * `lane` are not kept in order.
 */
function transmit(
	world: World,
	path: { readonly from: string; readonly to: string },
	arrivals: Map<string, number>,
	lane: string,
	clock: Clock,
	arrive: () => void,
): void {
	const delayMs = world.weather.stream(path.from, path.to);
	if (delayMs === undefined) {
		clock.after(retryMs, () => transmit(world, path, arrivals, lane, clock, arrive));
		return;
	}

	// A lost packet is retransmitted, which delays the packets behind it.
	const lostMs = world.chance(world.weather.faults.lossRate) ? retryMs : 0;
	const nowMs = clock.monotonicMs();
	const ordered = !world.isUnordered && lane !== "";
	const atMs = Math.max(nowMs + delayMs + lostMs, ordered ? (arrivals.get(lane) ?? 0) : 0);
	if (ordered) arrivals.set(lane, atMs);

	clock.after(atMs - nowMs, arrive);
}

/** Streams a snapshot in chunks. Fails if the sender restarts or the path is partitioned. */
async function* streamChunks(
	world: World,
	from: NetworkNode,
	to: NetworkNode,
	pieces: readonly Uint8Array[],
): AsyncGenerator<Uint8Array> {
	const { bootCount } = from;
	for (const piece of pieces)
		for (let offset = 0; offset < piece.length; offset += chunkBytes) {
			await world.sleep(1);
			if (from.bootCount !== bootCount || world.weather.stream(from.id, to.id) === undefined)
				throw connectionLostError("the connection broke");
			yield piece.subarray(offset, offset + chunkBytes);
		}
}

function connectionLostError(reason: string): DiscoError {
	return new DiscoError("CONNECTION_LOST", reason, { retryable: true });
}
