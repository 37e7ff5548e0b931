import { it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";

it("the npm package has the four programs and the typed client", { timeout: checksTimeoutMs }, () => {
	const env = { HOST: newHost(), NODE_EXTRA_CA_CERTS: process.env["DISCO_TEST_CA_CERTS"] };
	return expectChecks({ passed: 27 }, { command: ["bash", "scripts/package-check.sh"], env });
});
