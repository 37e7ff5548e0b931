import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { compat, isLong, portsOf, recordings, replayer } from "./support.ts";

it.each(isLong ? [0, 1, 4] : [0])(
	"the recorded DNS answers with %i front threads",
	{ timeout: checksTimeoutMs },
	(threads) => {
		const agent = `node dist/disco.js agent -dev -config-file {config} -hcl performance{front_threads=${threads}}`;
		const command = replayer("dns/replay.mjs", "--agent", agent, ...recordings("dns/scenarios"));
		return expectChecks({ passed: 828 }, { command, env: { ...compat, ...portsOf(0, 1) } });
	},
);
