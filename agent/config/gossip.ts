import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

/** This agent's gossip settings. */
export interface GossipConfig {
	/** The validated gossip key in base64, or an empty string. It is a secret, so never log or display it. */
	readonly key: string;
	/** Whether to drop received packets that are not encrypted. */
	readonly verifyIncoming: boolean;
	/** Whether to encrypt sent packets. */
	readonly verifyOutgoing: boolean;
	/** Whether to store the keys in the data directory. */
	readonly persistsKeyring: boolean;
	/** Whether to join the previously known members again, even if this agent left the cluster. */
	readonly rejoinAfterLeave: boolean;
	/** The address that gossip within the datacenter (the LAN pool) binds to. */
	readonly bindAddress: string;
	/** Networks (CIDR) that members must belong to. An empty list allows all networks. */
	readonly allowedNetworks: readonly string[];
	/**
	 * Overrides from `gossip_lan` for the timing and counts of SWIM, the gossip protocol. Absent fields have their
	 * defaults.
	 */
	readonly swim: SwimOverrides;
	/** Time after which a failed member is forgotten. */
	readonly reconnectTimeoutMs: number;
	/**
	 * The `wan*` fields are the equivalents of the four fields above for the WAN pool, which contains the servers of all
	 * datacenters.
	 */
	readonly wanBindAddress: string;
	readonly wanAllowedNetworks: readonly string[];
	readonly wanSwim: SwimOverrides;
	readonly wanReconnectTimeoutMs: number;
}

export interface SwimOverrides {
	readonly gossipIntervalMs?: number;
	readonly gossipNodes?: number;
	readonly probeIntervalMs?: number;
	readonly probeTimeoutMs?: number;
	readonly retransmitMult?: number;
	readonly suspicionMult?: number;
}

const reconnectTimeoutMsDefault = 72 * 3_600_000;

export function gossipConfig(fragment: Fragment, bindAddress: string): GossipConfig {
	return {
		key: fragment.encrypt ?? "",
		verifyIncoming: fragment.encrypt_verify_incoming ?? true,
		verifyOutgoing: fragment.encrypt_verify_outgoing ?? true,
		persistsKeyring: !(fragment.disable_keyring_file ?? false),
		rejoinAfterLeave: fragment.rejoin_after_leave ?? false,
		bindAddress: fragment.serf_lan || bindAddress,
		allowedNetworks: fragment.serf_lan_allowed_cidrs ?? [],
		swim: swimOverrides("gossip_lan", fragment.gossip_lan ?? {}),
		reconnectTimeoutMs: fragment.reconnect_timeout ?? reconnectTimeoutMsDefault,
		wanBindAddress: fragment.serf_wan || bindAddress,
		wanAllowedNetworks: fragment.serf_wan_allowed_cidrs ?? [],
		wanSwim: swimOverrides("gossip_wan", fragment.gossip_wan ?? {}),
		wanReconnectTimeoutMs: fragment.reconnect_timeout_wan ?? reconnectTimeoutMsDefault,
	};
}

/** Validates a gossip key. An empty key is accepted. Fails with `CONFIG_INVALID`. */
export function checkGossipKey(key: string): void {
	const sizeBytes = /^[A-Za-z0-9+/]+=*$/.test(key) ? Buffer.from(key, "base64").length : 0;
	if (key === "" || [16, 24, 32].includes(sizeBytes)) return;
	// The message does not contain the key, because it is a secret.
	throw new DiscoError(
		"CONFIG_INVALID",
		"encrypt: the key is not base64 of 16, 24 or 32 bytes; create one with disco keygen",
	);
}

/** Returns the settings that `gossip_lan` or `gossip_wan` overrides. Fails with `CONFIG_INVALID`. */
function swimOverrides(block: string, fragment: NonNullable<Fragment["gossip_lan"]>): SwimOverrides {
	for (const [key, value] of Object.entries(fragment)) {
		if (value <= 0)
			throw new DiscoError("CONFIG_INVALID", `${block}.${key}: ${value} is too small; use a number greater than 0`);
	}

	const { gossip_interval, gossip_nodes, probe_interval, probe_timeout, retransmit_mult, suspicion_mult } = fragment;
	return {
		...(gossip_interval === undefined ? {} : { gossipIntervalMs: gossip_interval }),
		...(gossip_nodes === undefined ? {} : { gossipNodes: gossip_nodes }),
		...(probe_interval === undefined ? {} : { probeIntervalMs: probe_interval }),
		...(probe_timeout === undefined ? {} : { probeTimeoutMs: probe_timeout }),
		...(retransmit_mult === undefined ? {} : { retransmitMult: retransmit_mult }),
		...(suspicion_mult === undefined ? {} : { suspicionMult: suspicion_mult }),
	};
}
