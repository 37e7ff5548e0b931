import { discoverAddresses } from "../../../lib/cloud/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { JoinConfig, RuntimeConfig } from "../../config/index.ts";
import { type LanPool, type LanPoolDependencies, openLanPool } from "./lan-pool.ts";
import { type RetryJoin, retryJoin } from "./retry-join.ts";

/**
 * Opens the gossip pool. Returns undefined if its port is disabled. With `-dev`, it also returns undefined if the port
 * is in use, because users run several dev agents on the same machine. If join addresses are configured, these two
 * cases fail instead, with `JOIN_FAILED` and `ADDRESS_IN_USE` respectively. Other failures are those of `openLanPool`.
 */
export async function openPool(deps: LanPoolDependencies): Promise<LanPool | undefined> {
	const { config, logger } = deps;
	const mustJoin = hasJoinAddresses(config.join);

	if (config.ports.serfLan < 0) {
		if (!mustJoin) return undefined;
		throw new DiscoError("JOIN_FAILED", "cannot join other agents because gossip is off; set ports.serf_lan");
	}

	try {
		return await openLanPool(deps);
	} catch (error) {
		const isPortInUse = errorCode(error) === "ADDRESS_IN_USE";
		if (!isPortInUse || !config.dev || mustJoin) throw error;
		logger.warn(`this agent is running without gossip: ${errorMessage(error)}`);
		return undefined;
	}
}

function hasJoinAddresses({ start, retry }: JoinConfig): boolean {
	return start.length > 0 || retry.length > 0;
}

/**
 * Joins the addresses in `-join`, `-retry-join`, `-join-wan` and `-retry-join-wan`, retrying until one responds.
 * `onGiveUp` is called once the attempts allowed by `-retry-max` (or `-retry-max-wan`) have failed. Resolves after the
 * first attempt for `-join`, so that an agent that can join has done so by the time it reports that it is ready. The
 * returned function stops the attempts.
 *
 * With `-compat`, `-join` and `-join-wan` are tried only once, as in Consul before 1.15, and a failure is thrown as
 * `JOIN_FAILED`. The same error is thrown if a server that is not in the WAN pool is configured to join other
 * datacenters.
 */
export async function startJoining(
	pool: LanPool | undefined,
	deps: Pick<LanPoolDependencies, "clock" | "logger"> & {
		readonly config: RuntimeConfig;
		readonly onGiveUp: () => void;
		/** Whether this agent is a server that knows a leader. */
		readonly hasLeader: () => boolean;
		/** Called when the first attempts have ended, successfully or not. */
		readonly onTried: () => void;
	},
): Promise<() => void> {
	const { config, clock, logger, onGiveUp } = deps;
	const wan = config.server ? pool?.wan : undefined;
	checkWanJoin(config, wan !== undefined, logger);

	const configuredWan = wan === undefined ? undefined : withCloudAutoJoin(wan, logger);
	// A secure cluster remembers the addresses itself. After a restore they belong to lost machines, which are still
	// tried in case one has survived.
	const isLanOptional = () => config.identity !== undefined && deps.hasLeader();
	const targets = [
		{ pool, ...config.join, label: "", isOptional: isLanOptional },
		{ pool: configuredWan, ...config.joinWan, label: " (WAN)", isOptional: () => false },
	];

	if (config.compat)
		for (const { pool: targetPool, start } of targets) if (start.length > 0) await targetPool?.joinAny(start);

	const retryJoins: RetryJoin[] = [];
	const firstAttempts: Promise<void>[] = [];
	for (const { pool: targetPool, start, retry, retryMax, retryIntervalMs, label, isOptional } of targets) {
		const addresses = config.compat ? retry : [...new Set([...start, ...retry])];
		if (targetPool === undefined || addresses.length === 0) continue;

		const joining = retryJoin({
			addresses,
			intervalMs: retryIntervalMs,
			usesBackoff: !config.compat,
			retriesMax: retryMax,
			join: (texts) => targetPool.joinAny(texts),
			isOptional,
			clock,
			logger,
		});
		joining.done.catch((error: unknown) => {
			logger.error(`max join retry exhausted, exiting${label}: ${errorMessage(error)}`);
			onGiveUp();
		});

		retryJoins.push(joining);
		if (start.length > 0) firstAttempts.push(joining.tried);
	}

	void Promise.all(retryJoins.map(({ tried }) => tried)).then(deps.onTried);
	await Promise.all(firstAttempts);
	return () => {
		for (const each of retryJoins) each.close();
	};
}

/** Fails on a server, and warns on a client agent, if WAN addresses are configured but cannot be joined. */
function checkWanJoin(config: RuntimeConfig, isInWanPool: boolean, logger: LanPoolDependencies["logger"]): void {
	if (!hasJoinAddresses(config.joinWan)) return;

	if (!config.server)
		logger.warn("retry_join_wan and start_join_wan have no effect here, because only servers join other datacenters");
	else if (!isInWanPool)
		throw new DiscoError(
			"JOIN_FAILED",
			"cannot join other datacenters because this server is not in the WAN pool; set ports.serf_wan",
		);
}

/**
 * Wraps the WAN pool so that joining expands cloud auto-join addresses (`provider=...`). The pool does not do this
 * itself, because the HTTP API also joins it, and API callers must not be able to make this agent query a cloud
 * provider.
 */
function withCloudAutoJoin(wan: NonNullable<LanPool["wan"]>, logger: LanPoolDependencies["logger"]) {
	return {
		joinAny: async (texts: readonly string[]) =>
			wan.joinAny(await discoverAddresses(texts, { variables: process.env, logger })),
	};
}
