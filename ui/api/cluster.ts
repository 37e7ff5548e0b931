import type { AgentMember, AutopilotState, Keyring } from "../../protocol/api/index.ts";
import type { Page } from "./live.ts";
import { describeError, fetchJson, StatusError, sendWrite } from "./request.ts";

export type Server = AutopilotState["Servers"][string];

export interface Cluster {
	readonly members: readonly AgentMember[];
	readonly datacenters: readonly string[];
	/** The servers, or the reason why they could not be read. */
	readonly servers: AutopilotState | ReadFailure;
}

export interface ReadFailure {
	readonly status: number;
	readonly reason: string;
}

/** Reads the cluster's state. The members come from this agent, so they are available even without a leader. */
export async function readCluster(signal: AbortSignal): Promise<Page<Cluster>> {
	const [members, datacenters, servers] = await Promise.all([
		fetchJson<readonly AgentMember[]>("v1/agent/members", signal),
		fetchJson<readonly string[]>("v1/catalog/datacenters", signal),
		fetchJson<AutopilotState>("v1/operator/autopilot/state?lost", signal).then(({ value }) => value, toReadFailure),
	]);
	return {
		value: { members: members.value, datacenters: datacenters.value, servers },
		isPartial: members.isPartial,
	};
}

function toReadFailure(error: unknown): ReadFailure {
	if (error instanceof StatusError) return { status: error.status, reason: describeError(error) };
	throw error;
}

/** Makes a server the leader. This uses POST, because Consul's endpoint accepts no other method. */
export async function transferLeadership(id: string): Promise<void> {
	await sendWrite("POST", `v1/operator/raft/transfer-leader?id=${encodeURIComponent(id)}`);
}

export async function removeServer(id: string): Promise<void> {
	await sendWrite("DELETE", `v1/operator/raft/peer?id=${encodeURIComponent(id)}`);
}

export async function forceLeave(name: string): Promise<void> {
	await sendWrite("PUT", `v1/agent/force-leave/${encodeURIComponent(name)}`);
}

/**
 * Probes all members, and maps each name to the milliseconds that the member took to reply, or to null if it did not.
 */
export async function measureReachability(): Promise<ReadonlyMap<string, number | null>> {
	const { value } = await fetchJson<{
		readonly Members: readonly { readonly Name: string; readonly AckMs: number | null }[];
	}>("v1/agent/reachability?timeout=3s", AbortSignal.timeout(10_000));
	return new Map(value.Members.map(({ Name: name, AckMs: ackMs }) => [name, ackMs]));
}

/** Reads the gossip keys of this datacenter. Returns undefined if gossip is not encrypted. */
export async function readKeyring(): Promise<Keyring | undefined> {
	try {
		const { value } = await fetchJson<readonly Keyring[]>(
			"v1/operator/keyring?local-only=true",
			AbortSignal.timeout(30_000),
		);
		return value.find(({ WAN: isWan }) => !isWan);
	} catch (error) {
		if (error instanceof StatusError && error.message.includes("encryption not enabled")) return undefined;
		throw error;
	}
}

/** Installs a key on all members (POST), makes it the primary key (PUT), or removes it (DELETE). */
export async function changeKeyring(method: "POST" | "PUT" | "DELETE", key: string): Promise<void> {
	await sendWrite(method, "v1/operator/keyring", JSON.stringify({ Key: key }));
}
