import { discoverAddresses } from "../../../lib/cloud/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { JoinConfig, RuntimeConfig } from "../../config/index.ts";
import { type LanPool, type LanPoolDependencies, openLanPool } from "./lan-pool.ts";
import { type RetryJoin, retryJoin } from "./retry-join.ts";

/**
 * Opens the gossip pool. Returns undefined if its port is off. It also returns undefined with `-dev` if the port is in use, because users
 * try out several agents on one address. If addresses to join are configured, both cases are errors: `JOIN_FAILED` and `ADDRESS_IN_USE`.
 * Otherwise it fails like `openLanPool`.
 */
export async function openPool(deps: LanPoolDependencies): Promise<LanPool | undefined> {
	const { config, logger } = deps;
	const wantsOthers = isWanted(config.join);
	if (config.ports.serfLan < 0) {
		if (!wantsOthers) return undefined;
		throw new DiscoError("JOIN_FAILED", "cannot join other agents because gossip is off; set ports.serf_lan");
	}
	try {
		return await openLanPool(deps);
	} catch (error) {
		const isTaken = errorCode(error) === "ADDRESS_IN_USE";
		if (!isTaken || !config.dev || wantsOthers) throw error;
		logger.warn(`this agent runs without other agents: ${errorMessage(error)}`);
		return undefined;
	}
}

function isWanted({ start, retry }: JoinConfig): boolean {
	return start.length > 0 || retry.length > 0;
}

/**
 * Joins the addresses of `-join`, `-retry-join`, `-join-wan` and `-retry-join-wan`, and repeats this until one answers. `onGiveUp` is
 * called when the attempts that `-retry-max` (`-retry-max-wan`) allows have failed. Resolves after the first attempt for `-join`, so that
 * an agent that can join has done so when it reports that it is ready. The returned function ends the attempts.
 *
 * With `-compat`, `-join` and `-join-wan` have only one attempt, as before Consul 1.15.
 *
 * Fails with `JOIN_FAILED` if that attempt fails, or if a server that is not in the WAN pool should join other datacenters.
 */
export async function startJoining(
	pool: LanPool | undefined,
	deps: Pick<LanPoolDependencies, "clock" | "logger"> & {
		readonly config: RuntimeConfig;
		readonly onGiveUp: () => void;
		/** Called when the first attempts have ended, successfully or not. */
		readonly onTried: () => void;
	},
): Promise<() => void> {
	const { config, clock, logger, onGiveUp } = deps;
	const wan = config.server ? pool?.wan : undefined;
	if (config.server && wan === undefined && isWanted(config.joinWan))
		throw new DiscoError(
			"JOIN_FAILED",
			"cannot join other datacenters because this server is not in the WAN pool; set ports.serf_wan",
		);
	if (!config.server && isWanted(config.joinWan))
		logger.warn("retry_join_wan and start_join_wan have no effect here, because only servers join other datacenters");
	// The API also joins the WAN pool, and its callers must not make this agent ask a cloud provider.
	const configuredWan = wan && {
		joinAny: async (texts: readonly string[]) =>
			wan.joinAny(await discoverAddresses(texts, { variables: process.env, logger })),
	};
	const both = [
		{ pool, ...config.join, of: "" },
		{ pool: configuredWan, ...config.joinWan, of: " (WAN)" },
	];
	if (config.compat) for (const { pool: joined, start } of both) if (start.length > 0) await joined?.joinAny(start);
	const retrying: RetryJoin[] = [];
	const firstAttempts: Promise<void>[] = [];
	for (const { pool: joined, start, retry, retryMax, retryIntervalMs, of } of both) {
		const addresses = config.compat ? retry : [...new Set([...start, ...retry])];
		if (joined === undefined || addresses.length === 0) continue;
		const each = retryJoin({
			addresses,
			intervalMs: retryIntervalMs,
			beginsSoon: !config.compat,
			attemptsMax: retryMax,
			join: (wanted) => joined.joinAny(wanted),
			clock,
			logger,
		});
		each.done.catch((error: unknown) => {
			logger.error(`max join retry exhausted, exiting${of}: ${errorMessage(error)}`);
			onGiveUp();
		});
		retrying.push(each);
		if (start.length > 0) firstAttempts.push(each.tried);
	}
	void Promise.all(retrying.map(({ tried }) => tried)).then(deps.onTried);
	await Promise.all(firstAttempts);
	return () => {
		for (const each of retrying) each.close();
	};
}
