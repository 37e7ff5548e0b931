import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";

it("the Debian package is installed over the released one, removed, and installed again", {
	timeout: checksTimeoutMs,
}, () => {
	const env = { NODE_EXTRA_CA_CERTS: process.env["DISCO_TEST_CA_CERTS"] };
	return expectChecks({ passed: 34 }, { command: ["bash", "scripts/package/check.sh"], env });
});
