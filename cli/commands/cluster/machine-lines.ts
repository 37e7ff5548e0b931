import { existsSync } from "node:fs";
import type { RuntimeConfig } from "../../../agent/config/index.ts";
import { routesKeyPath, toolName, tools, toolTokenPath } from "../../../agent/enrollment/identity/index.ts";
import type { RunningAgent } from "../../../agent/runtime/index.ts";
import { edgeQuietVariable } from "../../../protocol/edge-start.ts";
import { localAddress } from "./first-start.ts";

/** Returns the lines that show where to find this machine's web UI and the tokens of its tools. */
export function formatMachineInfo(running: RunningAgent, { dataDir, ui, uiPath }: RuntimeConfig): readonly string[] {
	// disco-edge sets this variable. It starts the tools itself, so the user does not need their tokens.
	if (process.env[edgeQuietVariable]) return [];

	const hasPlainHttp = running.http.some((each) => !("path" in each) && each.secure !== true);
	const secretLines = tools
		.map((tool) => ({ tool, path: toolTokenPath(dataDir, tool) }))
		.filter(({ path }) => existsSync(path))
		.map(({ tool, path }) => `${`Token for ${toolName(tool)}:`.padEnd(35)}${path}`);
	const keyPath = routesKeyPath(dataDir);
	if (existsSync(keyPath)) secretLines.push(`${"Key file for the balancer:".padEnd(35)}${keyPath}`);

	if (!ui || !hasPlainHttp) return secretLines;
	return [`${"Web UI (disco ui logs you in):".padEnd(35)}http://${localAddress(running)}${uiPath}`, ...secretLines];
}
