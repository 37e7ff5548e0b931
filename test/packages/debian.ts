import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";

/** Declares the test of the Debian package. A release compresses its packages, which takes much longer. */
export function testDebianPackage({ isCompressed }: { readonly isCompressed: boolean }): void {
	it("the Debian package is installed over the released one, removed, and installed again", {
		timeout: checksTimeoutMs,
	}, () => {
		const env = {
			NODE_EXTRA_CA_CERTS: process.env["DISCO_TEST_CA_CERTS"],
			DISCO_PACKAGE_COMPRESSION: isCompressed ? undefined : "none",
		};
		return expectChecks({ passed: 34 }, { command: ["bash", "scripts/package/check.sh"], env });
	});
}
