import { isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";
import { DiscoError } from "../lib/errors.ts";
import { edgeQuietVariable } from "../protocol/edge-start.ts";
import { readForContainers } from "../protocol/for-containers.ts";
import { parseDialects } from "../registrator/importers/index.ts";
import { agentDir, hasIdentity } from "./agent.ts";
import type { Environment } from "./child.ts";
import { type Files, nodeFiles } from "./files.ts";
import { edgeLogLevel, isQuiet } from "./log.ts";
import { edgeMonitoring } from "./monitoring.ts";
import { type EdgeMode, edgePlan } from "./plan.ts";
import { readLastAddress } from "./registrator.ts";
import { sharedVariables } from "./variables.ts";

const modeFile = "/data/edge-mode";

export type EdgeSettings = ReturnType<typeof parseEdgeSettings>;

/** Parses the container's arguments and environment, without side effects. Errors: `USAGE`, `OPTION_INVALID`. */
export function parseEdgeSettings(args: readonly string[], containerEnv: Environment) {
	const labels = parseDialects(containerEnv["DISCO_LABELS"] ?? "").join(",");
	const level = edgeLogLevel(containerEnv);
	// Only validate DISCO_FOR_CONTAINERS here. The agent reads it itself, but an invalid value must be caught before a
	// handover.
	readForContainers(containerEnv);

	const isNew = !hasIdentity();
	const { mode, agentArgs, joinToken } = edgePlan(
		args,
		isNew ? undefined : readStoredMode(nodeFiles),
		networkInterfaces(),
		isNew ? undefined : readLastAddress(),
	);
	const { env, ...monitoring } = edgeMonitoring(withLinkPort(containerEnv, mode === "single"));

	// Do not pass -log-level if the user has passed it, or has configuration files whose level it would override.
	const mayHaveLevel = agentArgs.some((arg) => /^--?(log-level|config-file|config-dir)/.test(arg));
	const agentCommand = [
		...["disco", ...agentArgs, ...monitoring.agentArgs, `-data-dir=${agentDir}`],
		...(mayHaveLevel ? [] : [`-log-level=${level}`]),
		// A handover stops the agent with SIGINT. A client agent would normally leave the cluster on that signal, but it
		// must stay.
		"-hcl=skip_leave_on_interrupt=true",
	];

	const agentEnv: Environment = {
		...sharedVariables(env, agentArgs),
		...monitoring.agentEnv,
		DISCO_JOIN_TOKEN: joinToken ?? env["DISCO_JOIN_TOKEN"],
		[edgeQuietVariable]: isQuiet(level) ? mode : undefined,
	};

	return { containerEnv, env, labels, level, isNew, mode, agentCommand, agentEnv, monitoring };
}

function readStoredMode(files: Files): EdgeMode | undefined {
	const text = files.readOrEmpty(modeFile).trim();
	return (["single", "init", "join"] as const).find((mode) => mode === text);
}

export async function storeMode(files: Files, mode: EdgeMode): Promise<void> {
	if (mode !== readStoredMode(files)) await files.writeAtomic(modeFile, `${mode}\n`);
}

/**
 * Adds the port of the mTLS link between machines to the environment. On a single machine it is 0, which disables the
 * link. Also validates `DISCO_GATEWAY`. Error: `OPTION_INVALID`.
 */
export function withLinkPort(env: Environment, isSingle: boolean): Environment {
	const gateway = env["DISCO_GATEWAY"];
	if (gateway && !isIPv4(gateway)) throw new DiscoError("OPTION_INVALID", "DISCO_GATEWAY must be an IPv4 address");

	const port = isSingle ? "0" : env["DISCO_LINK_PORT"]?.trim() || "8303";
	return { ...env, DISCO_LINK_PORT: port };
}
