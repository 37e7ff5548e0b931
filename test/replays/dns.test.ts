import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { compat, recordings, replayer, replayPortsEnv } from "./support.ts";

it("the recorded DNS answers", { timeout: checksTimeoutMs }, () => {
	const agent = "node dist/disco.js agent -dev -config-file {config}";
	const command = replayer("dns/replay.mjs", "--agent", agent, ...recordings("dns/scenarios"));
	return expectChecks({ passed: 828 }, { command, env: { ...compat, ...replayPortsEnv(0, 1) } });
});
