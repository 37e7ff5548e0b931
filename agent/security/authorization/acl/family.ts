import type { Clock, Random } from "../../../../lib/env/index.ts";
import type { Logger } from "../../../../lib/log/index.ts";
import type { AclEndpoints, Server, WriteOptions } from "../../../endpoints/index.ts";
import type { AclChange, AclTables } from "../../../state/index.ts";
import type { UseLog } from "../../policy/index.ts";
import type { SelectorFilter } from "./login/claims.ts";

/** The settings of a server's access control. */
export interface AclSettings {
	readonly defaultPolicy: "allow" | "deny";
	readonly downPolicy: string;
	/** Secret of the management token that the first leader creates; empty for none. */
	readonly initialManagement: string;
	/** Whether the leader creates the policy `builtin/global-read-only`, which Consul 1.14 does not have. */
	readonly hasReadOnlyPolicy: boolean;
	/** Whether a method with `OIDCDiscoveryURL` and without `BoundAudiences` accepts tokens for any audience, as in Consul. */
	readonly allowsAnyAudience?: boolean;
	/** The file in which an operator confirms another bootstrap. */
	readonly resetFile: ResetFile;
	readonly selectorFilter: SelectorFilter;
	/** Records the requests to this server that only the default policy allows. */
	readonly uses?: UseLog;
	/** Absent in the primary datacenter. */
	readonly primary?: PrimaryDatacenter;
}

/** The datacenter in which policies, roles and global tokens are written. All others copy them. */
export interface PrimaryDatacenter {
	readonly name: string;
	/** Returns the endpoints of its servers. Fails with `DATACENTER_UNKNOWN`. */
	readonly endpoints: () => AclEndpoints;
	/** Returns the token for copying. To copy tokens, it needs `acl:write`, otherwise `acl:read`. */
	readonly token: () => string;
	/** Whether tokens are copied, too. Otherwise, global tokens are looked up in the primary datacenter. */
	readonly copiesTokens: boolean;
}

/** `acl-bootstrap-reset` in the data folder. It contains the index of the last bootstrap. */
export interface ResetFile {
	/** Returns the index, or 0 without a valid file. */
	read(): Promise<number>;
	remove(): Promise<void>;
}

/** The objects that all ACL endpoints use. */
export interface AclFamily {
	readonly server: Server;
	readonly settings: AclSettings;
	readonly datacenter: string;
	readonly clock: Clock;
	/** Returns whether the clock was compared with those of the other servers. Until then, no expired token is deleted. */
	readonly isClockCompared: () => boolean;
	readonly random: Random;
	readonly logger: Logger;
	/** Returns the present tables, because restoring a snapshot replaces them. */
	readonly tables: () => AclTables;
	/** Makes all changes or none. Returns false if a condition does not hold. Fails with `SERVERS_OUTDATED`. */
	readonly change: (options: WriteOptions, ...changes: readonly AclChange[]) => Promise<boolean>;
}
