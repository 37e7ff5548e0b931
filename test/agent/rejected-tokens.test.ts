import { expect, it } from "vitest";
import { startEmbeddedAgent } from "../support/embedded-agent.ts";
import { eventually } from "../support/programs.ts";

const root = { token: "root" };

it("fails the status while the servers do not know the agent's DNS token, until another one is set", async () => {
	const tokens = 'tokens { initial_management = "root", agent = "root", dns = "deleted" }';
	const { direct } = await startEmbeddedAgent({}, { args: [`-hcl=acl { enabled = true, ${tokens} }`] });
	const findProblem = async () =>
		(await direct.status.verdict(root)).Problems.find(({ Code }) => Code === "agent-token-rejected");

	expect(await eventually("the problem", findProblem, 60_000)).toMatchObject({
		Severity: "failure",
		Advice: expect.stringContaining("disco acl set-agent-token dns"),
	});

	await direct.agent.setToken("dns", "root", root);
	await eventually("the end of the problem", async () => (await findProblem()) === undefined);
});
