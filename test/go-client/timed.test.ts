import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";

it("the tests of Consul's Go client that have short time limits", { timeout: checksTimeoutMs }, () => {
	const parts = ["1/2", "2/2"].map((part) => ({
		command: [process.execPath, "test/go-client/run.mjs", "1.34.5", part, "timed"],
	}));
	return expectChecks({ passed: 12 }, ...parts);
});
