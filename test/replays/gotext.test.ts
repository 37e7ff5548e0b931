import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { compat, replayer } from "./support.ts";

it("the recorded Go templates, with the full text of errors", { timeout: checksTimeoutMs }, () => {
	const command = replayer(
		"template/replay.mjs",
		"gotext",
		"--engine",
		"node dist/gotext-engine.js",
		"--errors",
		"full",
	);
	return expectChecks({ passed: 887 }, { command, env: compat });
});
