import type { X509Certificate } from "node:crypto";
import type { Clock, Disk, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { sha256 } from "../../../lib/node/index.ts";
import { serversInAllDatacenters } from "../../gossip/pool/index.ts";
import type { AgentMemberRecord } from "../../local/index.ts";
import type { StateStore } from "../../state/index.ts";
import { parseCertifiedNodeId } from "../identity/index.ts";

/**
 * The gossip tag that holds a hash of the agents removed from a server's datacenter. When it changes, servers in other
 * datacenters fetch the list.
 */
export const removedTag = "disco_removed";
/** The maximum number of IDs kept per datacenter. The oldest are dropped first. */
const idsMax = 10_000;
const retryMs = 2_000;
/** The number of consecutive failures after which a warning is logged. */
const failuresBeforeWarning = 5;

/** Returns the IDs of the agents and datacenters that this datacenter has removed. */
export function removedIds({ enrollment }: StateStore): readonly string[] {
	return enrollment.admissions().flatMap(({ isRemoved, nodeId }) => (isRemoved ? [nodeId] : []));
}

/** Returns the value of `removedTag`; undefined if nothing was removed. */
export function hashRemovedIds(ids: readonly string[]): string | undefined {
	return ids.length === 0 ? undefined : sha256(ids.toSorted().join()).slice(0, 12);
}

/** The agents that other datacenters have removed. */
export interface RemovedElsewhere {
	/** Returns the reason for rejecting a certificate, or undefined if it is accepted. */
	findRefusalReason(certificate: X509Certificate): string | undefined;
	/** Called when a member of the WAN pool has changed. */
	poolChanged(): void;
	close(): void;
}

/**
 * Fetches the lists of agents that other datacenters have removed, and stores them in a file, so that those agents are
 * still rejected while their datacenter is unavailable. Each list applies only to the agents of the datacenter that
 * sent it. Only the primary datacenter's list can remove whole datacenters.
 */
export async function openRemovedElsewhere(parts: {
	/** The file for the lists. Undefined if they are not stored. */
	readonly path: string | undefined;
	readonly datacenter: string;
	readonly primaryDatacenter: string;
	/** Returns the members of the WAN pool, this server first. */
	readonly members: () => readonly AgentMemberRecord[];
	/** Fetches the result of `removedIds` from the server at this address. */
	readonly fetchRemovedIds: (datacenter: string, address: string) => Promise<readonly string[]>;
	readonly onChanged: () => void;
	readonly disk: Pick<Disk, "read" | "writeAtomic">;
	readonly clock: Clock;
	readonly logger: Logger;
}): Promise<RemovedElsewhere> {
	const { path, members, disk, clock, logger } = parts;
	const removed = await readLists(parts);
	/** The tag that each server had when it last replied, by server ID. */
	const fetchedTags = new Map<string, string>();
	const inFlight = new Set<string>();
	let failures = 0;
	let saving: Promise<void> = Promise.resolve();
	let timer: Timer | undefined;
	let isClosed = false;

	const isRemoved = (datacenter: string, id: string | undefined) =>
		id !== undefined && removed.get(datacenter)?.has(id) === true;

	async function fetchRemovals(datacenter: string, address: string): Promise<void> {
		const ids = await parts.fetchRemovedIds(datacenter, address);
		const merged = new Set([...(removed.get(datacenter) ?? []), ...ids]);
		removed.set(datacenter, new Set([...merged].slice(-idsMax)));
		parts.onChanged();

		if (path === undefined) return;
		const save = () => {
			const lists = Object.fromEntries([...removed].map(([name, each]) => [name, [...each]]));
			return disk.writeAtomic(path, new TextEncoder().encode(JSON.stringify(lists)));
		};
		// Write after the previous write has finished, whether or not it succeeded.
		saving = saving.then(save, save);
		await saving;
	}

	function fetchChangedLists(): void {
		if (isClosed) return;

		const pool = members();
		const tags = new Map(pool.map(({ tags: memberTags }) => [memberTags["id"], memberTags[removedTag]]));
		for (const id of fetchedTags.keys()) if (!tags.has(id)) fetchedTags.delete(id);

		for (const { id, datacenter, address, status } of serversInAllDatacenters(pool)) {
			const tag = tags.get(id);
			const hasChanged = tag !== undefined && tag !== fetchedTags.get(id);
			if (!hasChanged || inFlight.has(id)) continue;
			if (status !== "alive" || datacenter === parts.datacenter || isRemoved(datacenter, id)) continue;

			inFlight.add(id);
			fetchRemovals(datacenter, address).then(
				() => {
					failures = 0;
					fetchedTags.set(id, tag);
					inFlight.delete(id);
					fetchChangedLists();
				},
				(error: unknown) => {
					inFlight.delete(id);
					const level = ++failures === failuresBeforeWarning ? "warn" : "debug";
					logger[level]("failed to fetch the list of removed agents from another datacenter; trying again", {
						server: address,
						error: errorMessage(error),
					});
					timer?.cancel();
					if (!isClosed) timer = clock.after(retryMs, fetchChangedLists);
				},
			);
		}
	}

	return {
		findRefusalReason({ subjectAltName = "", issuer }) {
			const id = parseCertifiedNodeId(subjectAltName);
			const datacenter = /DNS:(?:server|client)\.([^.,]+)\./.exec(subjectAltName)?.[1] ?? "";

			if (isRemoved(datacenter, id)) return `its agent was removed from datacenter ${datacenter}`;

			// The CA of a secondary datacenter has that datacenter's ID in its name.
			const datacenterId = /^CN=disco \S+ ([\da-f-]{36})$/im.exec(issuer)?.[1];
			return isRemoved(parts.primaryDatacenter, datacenterId)
				? "its datacenter was removed from the cluster"
				: undefined;
		},
		poolChanged: fetchChangedLists,
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}

async function readLists({
	path,
	disk,
	logger,
}: Parameters<typeof openRemovedElsewhere>[0]): Promise<Map<string, ReadonlySet<string>>> {
	const bytes = path === undefined ? undefined : await disk.read(path);
	if (bytes === undefined) return new Map();

	try {
		const lists = JSON.parse(new TextDecoder().decode(bytes)) as Record<string, readonly string[]>;
		return new Map(Object.entries(lists).map(([datacenter, ids]) => [datacenter, new Set(ids)]));
	} catch (error) {
		logger.warn("the file of removed agents is damaged; fetching the lists from the other datacenters again", {
			path,
			error: errorMessage(error),
		});
		return new Map();
	}
}
