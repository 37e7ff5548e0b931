import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { isolated } from "../support/isolated.ts";

it("provider=aws finds the agents to join", { timeout: checksTimeoutMs }, () =>
	expectChecks({ passed: 19 }, isolated(process.execPath, "--import", "tsx", "test/cloud/aws-checks.ts")),
);
