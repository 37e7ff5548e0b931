import { resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { startDockerApi } from "../support/docker-api.ts";
import { background, eventually, outcome, whileRunning } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";
import { programPath } from "../support/tools.ts";
import { prepareExampleSite } from "../template/example-site.ts";

// Tests weights and maintenance from a container's variables and the command line to the shipped proxies.

test.for(["haproxy", "nginx"])("%s gives a canary its share", { timeout: 120_000 }, async (proxy) => {
	const agent = await startDevAgent(discoWords, newHost());
	onTestFinished(() => agent.stop());
	const docker = await startDockerApi(scratchDir().path("docker.sock"));
	onTestFinished(() => docker.close());

	const site = prepareExampleSite(agent, programPath(proxy));
	const env = { CONSUL_HTTP_ADDR: agent.address, DOCKER_HOST: docker.address };
	const { NodeName } = (await agent.client.agent.self()).Config;
	const words = ["-ip", site.host, "-owner", NodeName, `consul://${agent.address}`];
	const registrator = background(process.execPath, [resolve("dist/disco-registrator.js"), ...words], { env });
	onTestFinished(() => registrator.stop());
	const disco = (...args: string[]) => outcome(process.execPath, [resolve("dist/disco.js"), ...args], { env });

	const template = site.start(["-template", `${site.template}:${site.file}`, "-exec", "reload"]);
	const [stable, canary] = [await site.addInstance("stable"), await site.addInstance("canary")];
	// The registrator registers these applications instead.
	for (const application of [stable, canary]) await application.deregister();

	async function hasShare(percent: number, count = 200): Promise<boolean> {
		const responses: unknown[] = [];
		while (responses.length < count) responses.push(await site.ask());
		const countOf = (name: string) => responses.filter((each) => each === name).length;
		const isNear = Math.abs((100 * countOf("canary")) / count - percent) <= (percent === 0 ? 0 : 2);
		return isNear && countOf("stable") + countOf("canary") === count;
	}
	const reaches = (percent: number) =>
		whileRunning([registrator, template], `a share of ${percent} %`, () => hasShare(percent));
	const instances = async () => (await agent.client.catalog.service("api")).value;

	async function restartCanary() {
		docker.die("canary");
		await eventually("the deregistration", async () => (await instances()).length === 1);
		docker.startAgain("canary");
		await eventually("the registration", async () => (await instances()).length === 2);
	}

	docker.start("stable", stable.port, { environment: { SERVICE_NAME: "api", SERVICE_80_WEIGHT: "9" } });
	docker.start("canary", canary.port);
	await reaches(10);
	expect(await hasShare(10, 2_000)).toBe(true);
	expect((await instances()).map(({ ServiceMeta }) => ServiceMeta?.["weight"])).toEqual([undefined, "9"]);

	expect(await disco("services", "weight", `canary@${NodeName}`, "9")).toMatchObject({ exitCode: 0 });
	expect((await disco("services", "api")).stdout).toMatch(/WEIGHT[\s\S]*:canary:80 .* 9 /);
	await restartCanary();
	await reaches(50);

	expect(await disco("maint", "-enable", "-service", `canary@${NodeName}`)).toMatchObject({ exitCode: 0 });
	await restartCanary();
	await reaches(0);

	await agent.client.agent.registerService({ ID: "portless", Name: "api" });
	await eventually("the files of each instance", async () => {
		expect((await disco("services", "api")).stdout.replaceAll(/\s+/g, " ")).toMatch(
			new RegExp(
				`:canary:80 .* left out of ${site.file} .* only passing and warning.* portless .* left out of ${site.file} .*port.*:stable:80 .* used by ${site.file}`,
			),
		);
		return true;
	});

	docker.remove("canary");
	docker.start("canary", canary.port);
	await reaches(10);
});
