import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { isolated } from "../support/isolated.ts";

it("the providers cloudflare and route53 change the records of stand-ins", { timeout: checksTimeoutMs }, () =>
	expectChecks({ passed: 18 }, isolated(process.execPath, "--import", "tsx", "test/cloud/dns-checks.ts")),
);
