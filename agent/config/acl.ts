import { DiscoError } from "../../lib/errors.ts";
import type { Fragment } from "./keys.ts";

/**
 * How to treat tokens while no server is reachable. `allow` and `deny` apply to every request whose token cannot be
 * resolved. `extend-cache` and `async-cache` use cached permissions even after they expire.
 */
export type DownPolicy = "allow" | "deny" | "extend-cache" | "async-cache";

const downPolicies: readonly string[] = [
	"allow",
	"deny",
	"extend-cache",
	"async-cache",
] satisfies readonly DownPolicy[];

/**
 * The tokens in the configuration. An unset token is an empty string. These are secrets, so never log or display them.
 */
export interface ConfiguredTokens {
	/** Secret of the management token that the first leader creates. */
	readonly initialManagement: string;
	readonly agentRecovery: string;
	readonly default: string;
	readonly agent: string;
	readonly replication: string;
	readonly configFileServiceRegistration: string;
	readonly dns: string;
}

/** Access control settings, from the `acl` block of the configuration. */
export interface AclConfig {
	/** Whether permissions are checked. */
	readonly enabled: boolean;
	/** Applies to everything that a token's policies do not mention. */
	readonly defaultPolicy: "allow" | "deny";
	/**
	 * Whether requests that would be denied are allowed and only counted. Denials that concern access control itself are
	 * always enforced.
	 */
	readonly countsOnly?: boolean;
	readonly downPolicy: DownPolicy;
	/** How long client agents cache a token's permissions before they fetch them from a server again. */
	readonly tokenTtlMs: number;
	readonly policyTtlMs: number;
	readonly roleTtlMs: number;
	/** Whether tokens that are set through the API survive a restart. */
	readonly tokenPersistence: boolean;
	/** Whether servers in secondary datacenters replicate tokens in addition to policies and roles. */
	readonly tokenReplication: boolean;
	/** Whether listing keys requires `key:list` on the prefix. */
	readonly keyListPolicy: boolean;
	readonly tokens: ConfiguredTokens;
}

/** Returns whether a request is refused unless a policy allows it. */
export function deniesByDefault({ enabled, defaultPolicy, countsOnly }: AclConfig): boolean {
	return enabled && defaultPolicy === "deny" && countsOnly !== true;
}

const ttlMsDefault = 30_000;

/** Reads the `acl` block. Fails with `CONFIG_INVALID` if `default_policy` or `down_policy` is invalid. */
export function aclConfig({ acl = {} }: Fragment, warn: (text: string) => void): AclConfig {
	const { default_policy: defaultPolicy = "allow", down_policy: downPolicy = "extend-cache", tokens = {} } = acl;
	if (defaultPolicy !== "allow" && defaultPolicy !== "deny") {
		throw new DiscoError("CONFIG_INVALID", `acl.default_policy: "${defaultPolicy}" is unknown; use allow or deny`);
	}
	if (!isDownPolicy(downPolicy)) {
		throw new DiscoError(
			"CONFIG_INVALID",
			`acl.down_policy: "${downPolicy}" is unknown; use ${downPolicies.slice(0, -1).join(", ")} or ${downPolicies.at(-1)}`,
		);
	}

	const { initial_management: initialManagement = "" } = tokens;
	const isUuid = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i.test(initialManagement);
	if (initialManagement !== "" && !isUuid) {
		warn("acl.tokens.initial_management: the token is not a UUID and may be easy to guess; create one with uuidgen");
	}

	return {
		enabled: acl.enabled ?? false,
		defaultPolicy,
		downPolicy,
		tokenTtlMs: acl.token_ttl ?? ttlMsDefault,
		policyTtlMs: acl.policy_ttl ?? ttlMsDefault,
		roleTtlMs: acl.role_ttl ?? ttlMsDefault,
		tokenPersistence: acl.enable_token_persistence ?? false,
		tokenReplication: acl.enable_token_replication ?? false,
		keyListPolicy: acl.enable_key_list_policy ?? false,
		tokens: {
			initialManagement,
			agentRecovery: tokens.agent_recovery ?? "",
			default: tokens.default ?? "",
			agent: tokens.agent ?? "",
			replication: tokens.replication ?? "",
			configFileServiceRegistration: tokens.config_file_service_registration ?? "",
			dns: tokens.dns ?? "",
		},
	};
}

function isDownPolicy(text: string): text is DownPolicy {
	return downPolicies.includes(text);
}
