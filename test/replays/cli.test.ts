import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { compat, recordings, replayer, replayPortsEnv } from "./support.ts";

/** Each of these groups waits for about half a minute, so it runs in parallel with the others. */
const waits = (file: string) => /\/(agent|cluster|info-version|lock)\.json$/.test(file);

it("the recorded command line", { timeout: checksTimeoutMs }, () => {
	const groups = recordings("cli/cases");
	const parts = [...groups.filter(waits).map((file) => [file]), groups.filter((file) => !waits(file))];
	const replays = parts.map((files, part) => ({
		command: replayer("cli/run.mjs", "--bin", "node dist/disco.js", ...files),
		env: { ...compat, ...replayPortsEnv(part, parts.length) },
	}));
	return expectChecks({ passed: 289 }, ...replays);
});
