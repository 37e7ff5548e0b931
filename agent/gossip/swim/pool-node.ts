import { formatIpAddress, ipAddressFromBytes, parseIpAddress } from "../../../lib/net/ip-address.ts";
import type { Alive, NodeState } from "../wire/messages.ts";
import type { Announcement } from "./node-directory.ts";

/**
 * `suspect` members are still treated as alive, `dead` ones stopped replying, and `left` ones announced that they were
 * leaving.
 */
export type NodeStatus = "alive" | "suspect" | "dead" | "left";

/** A member, as this node knows it. */
export interface PoolNode {
	readonly name: string;
	/** The member's description of itself. */
	readonly announcement: Announcement;
	/** A counter that only the member itself raises, to override older messages about it. */
	readonly incarnation: number;
	readonly status: NodeStatus;
	/** Monotonic time at which it was declared dead or left the pool; undefined for other members. */
	readonly goneSinceMs: number | undefined;
}

/** The statuses in the order of their wire values. */
const states: readonly NodeStatus[] = ["alive", "suspect", "dead", "left"];

export function statusFromWire(state: number): NodeStatus | undefined {
	return states[state];
}

export function statusToWire(status: NodeStatus): number {
	return states.indexOf(status);
}

/** Returns whether the node is dead or has left. */
export function isGone({ status }: { readonly status: NodeStatus }): boolean {
	return status === "dead" || status === "left";
}

/** Returns an IP address in wire format (4 or 16 bytes), or an empty array if `host` is not an IP address. */
export function addressBytes(host: string): Uint8Array {
	return parseIpAddress(host)?.bytes ?? new Uint8Array();
}

/** Returns the address as text, or undefined if the bytes are not an IP address. */
export function hostFromBytes(bytes: Uint8Array | null): string | undefined {
	const address = bytes === null ? undefined : ipAddressFromBytes(bytes);
	return address === undefined ? undefined : formatIpAddress(address);
}

export function aliveMessage({ name, incarnation, announcement }: PoolNode): Alive {
	return {
		Incarnation: incarnation,
		Node: name,
		Addr: announcement.hostBytes,
		Port: announcement.address.port,
		Meta: announcement.meta,
		Vsn: announcement.versions,
	};
}

/** Returns the node's entry for a push/pull (a full state exchange). */
export function toNodeState(node: PoolNode): NodeState {
	const { Incarnation, Addr, Port, Meta, Vsn } = aliveMessage(node);
	return { Name: node.name, Addr, Port, Meta, Incarnation, State: statusToWire(node.status), Vsn };
}

/**
 * Returns whether the member's highest protocol version supports the feature: pings over TCP (`streamPing`), negative
 * acks for indirect pings (`nack`), or packet checksums (`crc`).
 */
export function supports(node: Pick<Announcement, "versions">, feature: "streamPing" | "nack" | "crc"): boolean {
	const requiredVersion = { streamPing: 3, nack: 4, crc: 5 }[feature];
	const highestVersion = node.versions[1] ?? 0;
	return highestVersion >= requiredVersion;
}
