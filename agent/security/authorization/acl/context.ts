import type { Activity, Clock, Random } from "../../../../lib/env/index.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import type { AclEndpoints, Server, WriteOptions } from "../../../endpoints/index.ts";
import type { AclChange, AclTables } from "../../../state/index.ts";
import type { UseLog } from "../../policy/index.ts";
import type { SelectorFilter } from "./login/claims.ts";

/** The settings of a server's access control. */
export interface AclSettings {
	readonly defaultPolicy: "allow" | "deny";
	readonly downPolicy: string;
	/** Secret of the management token that the first leader creates. If empty, no such token is created. */
	readonly initialManagement: string;
	/**
	 * Whether that token stays deleted once it has existed. A configured token returns with each election, as in Consul,
	 * but the operator cannot remove the one that `disco cluster init` has chosen from a running server.
	 */
	readonly createsInitialManagementOnce?: boolean;
	/** Whether the leader creates the policy `builtin/global-read-only`, which Consul 1.14 does not have. */
	readonly hasReadOnlyPolicy: boolean;
	/**
	 * Whether an auth method with `OIDCDiscoveryURL` but no `BoundAudiences` accepts tokens for any audience, as in
	 * Consul.
	 */
	readonly allowsAnyAudience?: boolean;
	/** The file that an operator writes to allow another bootstrap. */
	readonly resetFile: ResetFile;
	/** Compiles the selectors of binding rules. */
	readonly selectorFilter: SelectorFilter;
	/** Records the requests to this server that are allowed only because of the default policy. */
	readonly uses?: UseLog;
	/** Absent in the primary datacenter. */
	readonly primary?: PrimaryDatacenter;
}

/** The datacenter in which policies, roles and global tokens are written. All other datacenters replicate them. */
export interface PrimaryDatacenter {
	readonly name: string;
	/** Returns the endpoints of its servers. Fails with `DATACENTER_UNKNOWN`. */
	readonly endpoints: () => AclEndpoints;
	/** Returns the replication token. It needs `acl:write` if tokens are replicated, and `acl:read` otherwise. */
	readonly token: () => string;
	/** Whether tokens are replicated too. If not, global tokens are looked up in the primary datacenter. */
	readonly replicatesTokens: boolean;
}

/** The file `acl-bootstrap-reset` in the data directory. It contains the index of the last bootstrap. */
export interface ResetFile {
	/** Returns the index, or 0 if the file is missing or invalid. */
	read(): Promise<number>;
	remove(): Promise<void>;
}

/** The dependencies shared by all ACL endpoints. */
export interface AclContext {
	readonly server: Server;
	readonly settings: AclSettings;
	readonly datacenter: string;
	readonly clock: Clock;
	/** Lets the sweep for expired tokens sleep. */
	readonly activity?: Activity | undefined;
	/**
	 * Returns whether this server's clock has been compared with the other servers' clocks. Until then, expired tokens
	 * are not deleted.
	 */
	readonly isClockCompared: () => boolean;
	/** Aborted when the server closes. A standalone server never loses leadership, so nothing else ends its duties. */
	readonly closed?: AbortSignal | undefined;
	readonly random: Random;
	readonly logger: Logger;
	/** Returns the current tables. This is a function because restoring a snapshot replaces them. */
	readonly tables: () => AclTables;
	/**
	 * Applies the changes atomically. Returns false if a precondition does not hold. Can fail with `SERVERS_OUTDATED`.
	 */
	readonly change: (options: WriteOptions, ...changes: readonly AclChange[]) => Promise<boolean>;
}
