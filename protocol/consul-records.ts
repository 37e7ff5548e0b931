/**
 * The names of the records in Consul's snapshots, by the type byte that precedes each record (structs.go, 1.10 to
 * 1.21).
 */
export const consulRecordNames: Readonly<Record<number, string>> = {
	0: "Register",
	2: "KVS",
	3: "Session",
	4: "ACL",
	5: "Tombstone",
	6: "CoordinateBatchUpdate",
	7: "PreparedQuery",
	9: "Autopilot",
	11: "ACLBootstrap",
	12: "Intention",
	13: "ConnectCA",
	14: "ConnectCAProviderState",
	15: "ConnectCAConfig",
	16: "Index",
	17: "ACLToken",
	19: "ACLPolicy",
	22: "ConfigEntry",
	23: "ACLRole",
	25: "ACLBindingRule",
	27: "ACLAuthMethod",
	29: "ChunkingState",
	30: "FederationState",
	31: "SystemMetadata",
	32: "ServiceVirtualIP",
	33: "FreeVirtualIP",
	34: "KindServiceName",
	35: "Peering",
	38: "PeeringTrustBundle",
	40: "PeeringSecret",
	42: "Resource",
};

/** Records that disco restores. All others belong to the service mesh or to Consul itself. */
export const consulRecordsRestored: ReadonlySet<string> = new Set([
	...["Register", "KVS", "Session", "Tombstone", "CoordinateBatchUpdate", "PreparedQuery", "Autopilot", "Index"],
	...["ACLToken", "ACLPolicy", "ACLRole", "ACLBindingRule", "ACLAuthMethod"],
]);

/**
 * Records that disco drops without losing user data. Every Consul cluster creates them, even without the service mesh,
 * and Consul recreates them if they are missing. `Resource` holds the internal resources of Consul 1.16 and later.
 */
export const consulInternalRecords: ReadonlySet<string> = new Set([
	...["ConnectCA", "ConnectCAProviderState", "ConnectCAConfig", "FederationState", "SystemMetadata", "ChunkingState"],
	...["ServiceVirtualIP", "FreeVirtualIP", "KindServiceName", "ACLBootstrap", "Resource"],
]);

/** The bit in a record's type byte that allows versions of Consul that do not know the type to skip the record. */
export const consulSkippableBit = 0x80;
