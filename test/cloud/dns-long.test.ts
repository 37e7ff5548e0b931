import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { isolated } from "../support/isolated.ts";

it("a balancer gets certificates with the stand-ins of Cloudflare and Route 53", { timeout: checksTimeoutMs }, () =>
	expectChecks({ passed: 22 }, isolated(process.execPath, "--import", "tsx", "test/cloud/dns-checks.ts", "long")),
);
