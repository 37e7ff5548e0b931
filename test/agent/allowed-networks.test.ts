import { expect, it } from "vitest";
import { newNetwork } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { freePort, program, startAgent } from "./support.ts";

const network = newNetwork();

it("refuses members from outside of serf_lan_allowed_cidrs", async () => {
	const port = await freePort(`${network}.64`);
	const agent = await startAgent(`${network}.64`, {
		args: [`-serf-lan-port=${port}`, `-serf-lan-allowed-cidrs=${network}.64/31`],
	});
	const near = await startAgent(`${network}.65`, { args: [`-serf-lan-port=${port}`, "-node=near"] });
	const far = await startAgent(`${network}.66`, { args: [`-serf-lan-port=${port}`, "-node=far"] });
	const join = (httpAddress: string) =>
		outcome(process.execPath, [program, "join", `-http-addr=${httpAddress}`, `${network}.64:${port}`]);
	const names = async () => (await agent.client.agent.members()).map(({ Name }) => Name).sort();

	try {
		const refusal = { exitCode: 1, stderr: expect.stringContaining("not allowed by serf_lan_allowed_cidrs") };
		expect(await join(far.httpAddress)).toMatchObject(refusal);
		expect(await far.client.agent.members()).toMatchObject([{ Name: "far" }]);
		expect(await join(near.httpAddress)).toMatchObject({ exitCode: 0 });
		await eventually("the member that may come", async () => (await names()).join() === "n1,near");
		expect(agent.output()).toMatch(
			new RegExp(`'far' has address ${network}.66, which is not allowed by serf_lan_allowed_cidrs`),
		);
	} finally {
		await Promise.all([agent, near, far].map((each) => each.kill("SIGKILL")));
	}
});
