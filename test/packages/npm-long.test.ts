import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";

it("the npm package is installed from a git URL, and its types resolve in other ways", {
	timeout: checksTimeoutMs,
}, () => {
	const env = { NODE_EXTRA_CA_CERTS: process.env["DISCO_TEST_CA_CERTS"] };
	return expectChecks({ passed: 10 }, { command: ["bash", "scripts/package-check.sh", "long"], env });
});
