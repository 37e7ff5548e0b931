import { describe, it } from "vitest";
import { checksTimeoutMs, expectChecks } from "../support/checks.ts";
import { consulProgram } from "../support/dev-agents.ts";
import { freshAgent } from "./support.ts";
import { envReplays, runnerReplays, templateReplay } from "./tools.ts";

const startConsul = () => freshAgent([], [consulProgram()]);

describe("the recordings of the tools, with the real Consul as the agent", { timeout: checksTimeoutMs }, () => {
	// The skipped cases need a second datacenter. template.test.ts runs them.
	it.each([
		["functions", 298, 12],
		["handlebars", 14, 2],
	])("templates (%s)", async (part, passed, skipped) => {
		await expectChecks({ passed, skipped }, templateReplay(part, await startConsul()));
	});

	it("runs of consul-template", async () => expectChecks({ passed: 129 }, ...(await runnerReplays(startConsul))));

	it("runs of envconsul", async () => expectChecks({ passed: 132 }, ...(await envReplays(startConsul))));
});
