import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readBlocks } from "../documents/pages.ts";
import { startCrowd } from "../support/crowd/index.ts";
import { background, eventually, succeed } from "../support/programs.ts";
import { newProject, timeoutMs, useDeployMachine } from "./deploy-steps.ts";

// Follows the recipe for a release behind the user's own proxy, with the templates that the README uses.

const page = "docs/recipes/deploy-behind-nginx.md";
const url = "http://api.localhost:8080/";
const { machine } = useDeployMachine();

/** Runs disco-template for a proxy in `directory`, as the README does. */
async function startProxy(proxy: string, file: string, directory: string) {
	const created = await machine.disco("acl", "token", "create", "-templated-policy=disco/template", "-format=json");
	const examples = resolve("examples", proxy);
	const env = { CONSUL_HTTP_TOKEN: JSON.parse(created).SecretID, PATH: `${examples}:${process.env["PATH"]}` };

	const words = [
		resolve("dist/disco-template.js"),
		"-template",
		`${examples}/${proxy}.ctmpl:${file}`,
		"-exec",
		"reload",
	];
	const tool = background(process.execPath, words, { cwd: directory, env });
	onTestFinished(async () => {
		await tool.stop();
		process.kill(Number(readFileSync(join(directory, `${proxy}.pid`), "utf8").trim()));
	});
}

it.for([
	["nginx", "nginx.conf"],
	["haproxy", "haproxy.cfg"],
] as const)(
	"releases and rolls back behind %s without a failed request",
	{ timeout: timeoutMs },
	async ([proxy, file]) => {
		const shop = newProject(proxy);
		const setVersion = (version: string) => {
			const settings = `ENV VERSION=${version} RESPONSE_MS=20 START_MS=1000\nCMD ["node", "/app.mjs"]\n`;
			writeFileSync(join(shop.directory, "Dockerfile"), `FROM node:24-trixie-slim\nCOPY app.mjs /\n${settings}`);
		};
		copyFileSync("test/support/application.mjs", join(shop.directory, "app.mjs"));
		writeFileSync(join(shop.directory, "compose.yaml"), readBlocks(page, "yaml", "Set it up").join());
		const override = { name: proxy, services: { web: { deploy: { update_config: { monitor: "1s" } } } } };
		writeFileSync(join(shop.directory, "compose.override.yaml"), JSON.stringify(override));

		setVersion("one");
		await shop.deploy("-build");
		await startProxy(proxy, file, shop.directory);
		await eventually("the proxy serves", () => succeed("curl", ["-fsS", url]));
		await eventually("disco knows the file", async () => (await machine.disco("services", "api")).includes(file));

		// Debian's nginx closes kept connections at each reload, whatever has caused it.
		const sites = [{ url, address: "127.0.0.1" }];
		const crowd = await startCrowd({ sites, kinds: ["freshPost"], perSecond: 20, patienceMs: 30_000 });
		onTestFinished(async () => void (await crowd.stop()));
		const serves = (version: string) =>
			eventually(`visitors get ${version}`, () => {
				const { streak } = crowd.report();
				return streak.version === version && streak.count >= 6;
			});

		setVersion("fails");
		expect(await shop.failToDeploy("-build")).toMatch(/start first.*GET \/ returns 500.*Rolled back/s);

		setVersion("two");
		expect(await shop.deploy("-build")).toMatch(/front page was checked, but not the requests of visitors\.\s*$/);
		await serves("two");

		await shop.rollBack();
		expect(await shop.deploy("-build")).toContain("-allow-rolled-back");
		await serves("one");
		expect((await crowd.stop()).failures).toEqual({});
	},
);
