import type { CheckStatus } from "../../protocol/api/index.ts";
import type { Standby } from "../../protocol/catalog/deployments.ts";
import type { CheckContent, ServiceContent } from "../endpoints/index.ts";
import type { CheckPlan, Source } from "../registration/index.ts";

export interface LocalService {
	readonly content: ServiceContent;
	/**
	 * The token that the service was registered with, which is used to write it to the catalog. Empty if the agent's
	 * token is used instead.
	 */
	readonly token: string;
	readonly source: Source;
	/** Identifies a port of a container, from the container's creation to its removal. */
	readonly container?: string | undefined;
}

export interface LocalCheck {
	/** The check as it was registered. */
	readonly registered: CheckPlan;
	/** The check as the catalog should show it now, with its last result. */
	readonly current: CheckContent;
	/** The token that the check was registered with; empty if there was none. */
	readonly token: string;
	readonly source: Source;
}

/** A member of the gossip pool. */
export interface AgentMemberRecord {
	readonly name: string;
	readonly address: string;
	readonly port: number;
	readonly tags: Readonly<Record<string, string>>;
	readonly status: "alive" | "leaving" | "left" | "failed";
	/**
	 * The lowest, highest and current version of the gossip protocol, followed by the same for Serf's protocol. Default:
	 * this program's versions.
	 */
	readonly versions?: readonly number[];
}

/**
 * The services and checks that are registered with this agent. This list is authoritative: a background sync
 * (anti-entropy) makes the catalog match it. Every write resolves when it is on disk (unless the agent keeps its state
 * only in memory) **and** in the catalog, so that an acknowledged registration immediately appears in every response.
 * If the catalog cannot be reached, the write resolves after a short timeout (`syncWaitMs`), and the sync keeps trying.
 */
export interface LocalAgent {
	readonly nodeName: string;
	services(): ReadonlyMap<string, LocalService>;
	checks(): ReadonlyMap<string, LocalCheck>;
	/**
	 * Registers a service with its checks. `agent/registration` has already validated them and filled in the defaults.
	 */
	registerService(
		service: ServiceContent,
		checks: readonly CheckPlan[],
		options: {
			readonly token: string;
			readonly replaceExistingChecks: boolean;
			/** Default: `api`. */
			readonly source?: Source;
			/** See `LocalService.container`. The instance gets the weight and maintenance that were last set for it. */
			readonly container?: string | undefined;
		},
	): Promise<void>;
	/** Fails with `SERVICE_UNKNOWN`. */
	deregisterService(id: string): Promise<void>;
	/** Registers a check. Fails with `SERVICE_UNKNOWN` if the check refers to a service that this agent does not have. */
	registerCheck(check: CheckPlan, options: { readonly token: string; readonly source?: Source }): Promise<void>;
	/** Fails with `CHECK_UNKNOWN`. */
	deregisterCheck(id: string): Promise<void>;
	/** Records an update to a TTL check. Fails with `CHECK_UNKNOWN` or `CHECK_NOT_TTL`. */
	updateTtlCheck(id: string, status: CheckStatus, output: string): Promise<void>;
	/** Enables or disables maintenance mode for a service. Fails with `SERVICE_UNKNOWN`. */
	serviceMaintenance(id: string, enable: boolean, reason: string, token: string): Promise<void>;
	/** Starts, renews or ends a standby. Its end leaves the instances in maintenance. Fails with `STANDBY_TOO_MANY`. */
	setStandby(standby: Standby, enable: boolean): Promise<void>;
	/** Changes the weight of a service. Fails with `SERVICE_UNKNOWN`, or `SERVICE_IN_FILE`. */
	setWeight(id: string, weight: number): Promise<void>;
	nodeMaintenance(enable: boolean, reason: string, token: string): Promise<void>;
	/** Returns the members of the gossip pool, starting with this agent. */
	members(): readonly AgentMemberRecord[];
	/**
	 * Calls `listener` after each change to one of this agent's services or checks, until the returned function is
	 * called. Used by blocking queries that wait until the hash of their response changes.
	 */
	onChange(listener: () => void): () => void;
}

/** Records the result of a check. */
export type ReportCheck = (checkId: string, status: CheckStatus, output: string) => void;

/** Runs the registered checks. `agent/checks` implements it, and `runtime` passes it to the local agent. */
export interface CheckRunner {
	/**
	 * Starts a check, or replaces the running check with the same ID. `restored` means that the check was registered
	 * before this process started, so its first probe runs at a random moment within the interval instead of immediately.
	 */
	start(check: CheckPlan, options: { readonly restored: boolean }): void;
	/** Stops a check. Idempotent. */
	stop(checkId: string): void;
	/**
	 * Restarts the TTL of a check after an update. The check expires in `ttlMs`, and the expiry message then includes
	 * `output`.
	 */
	renew(checkId: string, ttlMs: number, output: string): void;
}
