import type { X509Certificate } from "node:crypto";
import type { Clock, Disk, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { sha256 } from "../../../lib/node/index.ts";
import type { AgentMemberRecord } from "../../local/index.ts";
import type { StateStore } from "../../state/index.ts";
import { allServersOf } from "../cluster/index.ts";

/** The gossip tag with a hash of the agents that a server's datacenter has removed. When it changes, servers of other datacenters ask for the list. */
export const removedTag = "disco_removed";
/** Limits the IDs that are kept for one datacenter. The oldest are dropped first. */
const idsMax = 10_000;
const retryMs = 2_000;
/** Number of failures in a row after which one is logged as a warning. */
const failuresQuiet = 5;

/** Returns the IDs of the agents and datacenters that this datacenter has removed. */
export function removedIds({ enrollment }: StateStore): readonly string[] {
	return enrollment.admissions().flatMap(({ isRemoved, nodeId }) => (isRemoved ? [nodeId] : []));
}

/** Returns the value of `removedTag`; undefined if nothing was removed. */
export function removedTagOf(ids: readonly string[]): string | undefined {
	return ids.length === 0 ? undefined : sha256(ids.toSorted().join()).slice(0, 12);
}

/** The agents that other datacenters have removed. */
export interface RemovedElsewhere {
	/** Returns why a certificate is refused; undefined if it is not. */
	refusalOf(certificate: X509Certificate): string | undefined;
	/** Called when a member of the WAN pool has changed. */
	look(): void;
	close(): void;
}

/**
 * Learns which agents the other datacenters have removed, and keeps their IDs in a file, so that they stay refused while their datacenter is away.
 * A datacenter can name only its own agents, and only the primary one can name other datacenters.
 */
export async function openRemovedElsewhere(parts: {
	/** Undefined if nothing is stored. */
	readonly path: string | undefined;
	readonly datacenter: string;
	readonly primaryDatacenter: string;
	/** Returns the members of the WAN pool, this server first. */
	readonly members: () => readonly AgentMemberRecord[];
	/** Returns the `removedIds` of a server. */
	readonly ask: (datacenter: string, address: string) => Promise<readonly string[]>;
	readonly onChanged: () => void;
	readonly disk: Pick<Disk, "read" | "writeAtomic">;
	readonly clock: Clock;
	readonly logger: Logger;
}): Promise<RemovedElsewhere> {
	const { path, members, disk, clock, logger } = parts;
	const removed = await readLists(parts);
	/** The tag that each server had when it answered, by its ID. */
	const answered = new Map<string, string>();
	const asking = new Set<string>();
	let failures = 0;
	let saving: Promise<void> = Promise.resolve();
	let timer: Timer | undefined;
	let isClosed = false;
	const has = (datacenter: string, id: string | undefined) =>
		id !== undefined && removed.get(datacenter)?.has(id) === true;

	async function learn(datacenter: string, address: string): Promise<void> {
		const ids = await parts.ask(datacenter, address);
		removed.set(datacenter, new Set([...new Set([...(removed.get(datacenter) ?? []), ...ids])].slice(-idsMax)));
		parts.onChanged();
		if (path === undefined) return;
		const save = () => {
			const lists = Object.fromEntries([...removed].map(([name, each]) => [name, [...each]]));
			return disk.writeAtomic(path, new TextEncoder().encode(JSON.stringify(lists)));
		};
		saving = saving.then(save, save);
		await saving;
	}

	function look(): void {
		if (isClosed) return;
		const pool = members();
		const tags = new Map(pool.map(({ tags: own }) => [own["id"], own[removedTag]]));
		for (const id of answered.keys()) if (!tags.has(id)) answered.delete(id);
		for (const { id, datacenter, address, status } of allServersOf(pool)) {
			const tag = tags.get(id);
			const isNews = tag !== undefined && tag !== answered.get(id) && !asking.has(id);
			if (!isNews || status !== "alive" || datacenter === parts.datacenter || has(datacenter, id)) continue;
			asking.add(id);
			learn(datacenter, address).then(
				() => {
					failures = 0;
					answered.set(id, tag);
					asking.delete(id);
					look();
				},
				(error: unknown) => {
					asking.delete(id);
					const level = ++failures === failuresQuiet ? "warn" : "debug";
					logger[level]("failed to learn which agents another datacenter has removed; trying again", {
						server: address,
						error: errorMessage(error),
					});
					timer?.cancel();
					if (!isClosed) timer = clock.after(retryMs, look);
				},
			);
		}
	}

	return {
		refusalOf({ subjectAltName = "", issuer }) {
			const id = /URI:urn:uuid:([\da-f-]{36})/i.exec(subjectAltName)?.[1];
			const datacenter = /DNS:(?:server|client)\.([^.,]+)\./.exec(subjectAltName)?.[1] ?? "";
			if (has(datacenter, id)) return `its agent was removed from datacenter ${datacenter}`;
			return has(parts.primaryDatacenter, /^CN=disco \S+ ([\da-f-]{36})$/im.exec(issuer)?.[1])
				? "its datacenter was removed from the cluster"
				: undefined;
		},
		look,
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
		logger.warn("a file is damaged; asking the other datacenters for its content", {
			path,
			error: errorMessage(error),
		});
		return new Map();
	}
}
