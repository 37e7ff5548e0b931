import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { freshAgent } from "./support.ts";
import { envReplays } from "./tools.ts";

it("the recorded runs of envconsul", { timeout: checksTimeoutMs }, async () => {
	await expectChecks({ passed: 132 }, ...(await envReplays(freshAgent)));
});
