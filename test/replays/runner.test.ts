import { it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { freshAgent } from "./support.ts";
import { runnerReplays } from "./tools.ts";

it("the recorded runs of consul-template", { timeout: checksTimeoutMs }, async () => {
	await expectChecks({ passed: 129 }, ...(await runnerReplays(freshAgent)));
});
