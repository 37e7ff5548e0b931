import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";

it("the tests of Consul's Go client", { timeout: checksTimeoutMs }, () => {
	// Each test waits two seconds for its agent, so the parts run concurrently.
	const parts = ["1/3", "2/3", "3/3"].map((part) => ({
		command: [process.execPath, "test/go-client/run.mjs", "1.34.5", part],
	}));
	return expectChecks({ passed: 172 }, ...parts);
});
