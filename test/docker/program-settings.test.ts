import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed } from "vitest";
import { findPageCommand, readBlocks } from "../documents/pages.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// Follows docs/recipes/program-settings.md for disco-env in a container. The tests share their replicas.

const page = "docs/recipes/program-settings.md";
const blocks = (language: string) => readBlocks(page, language, "In a container, with disco-env inside").join("");

const machine = edgeMachine();
const home = mkdtempSync(join(tmpdir(), "disco-settings-"));
const env = { HOME: home, XDG_CONFIG_HOME: "", PATH: `${home}/bin:${process.env["PATH"]}` };
const options = { cwd: home, env, timeoutMs: 240_000 };
const shell = (script: string) => succeed("bash", ["-ec", script], options);

/** Responds with its setting, and is never ready with the value `bad`. */
const application = `
const { GREETING } = process.env;
process.on("SIGTERM", () => process.exit());
require("http").createServer((_, response) => response.writeHead(GREETING === "bad" ? 500 : 200).end(GREETING)).listen(5000);`;

/** Returns the response of each registered replica, sorted. One that is restarting has an empty response. */
async function askReplicas(): Promise<string[]> {
	const list = '{{ range service "api" }}{{ .Address }}:{{ .Port }} {{ end }}';
	writeFileSync(join(home, "list.ctmpl"), list);
	const addresses = await shell("disco-template -once -template list.ctmpl:list >&2; cat list");

	const ask = async (address: string) => (await outcome("curl", ["-s", "-m", "5", "--noproxy", "*", address])).stdout;
	return (await Promise.all(addresses.trim().split(" ").map(ask))).sort();
}

const expectReplicas = (...responses: string[]) => expect.poll(askReplicas, { timeout: 180_000 }).toEqual(responses);

beforeAll(async () => {
	await machine.start([], [...machine.socketOptions, "-e", "DISCO_FOR_CONTAINERS=http"]);
	await shell(findPageCommand("README.md", "docker run --rm").replace("sudo ", "").replace("/usr/local", "."));
	await shell(findPageCommand("README.md", "disco login"));
});
beforeEach(() => onTestFailed(async () => console.error(await shell("docker compose logs --tail 30"))));
afterAll(async () => {
	await outcome("docker", ["compose", "down", "--rmi", "local", "--timeout", "0"], options);
	await machine.remove();
	rmSync(home, { recursive: true, force: true });
});

it("three replicas get their settings without the host's network, and follow a change", async () => {
	const own = 'FROM node:24-trixie-slim\nCOPY app.cjs /\nCMD ["node", "/app.cjs"]\n';
	writeFileSync(join(home, "Dockerfile"), own + blocks("dockerfile"));
	writeFileSync(join(home, "app.cjs"), application);
	writeFileSync(join(home, "compose.yaml"), blocks("yaml"));

	await shell(readBlocks(page, "sh", "Describe the settings").join(""));
	expect(await shell(blocks("bash"))).toMatch(/^Hello$/m);
	await expectReplicas("Hello", "Hello", "Hello");

	await shell("disco kv put service/api/prod/GREETING Welcome");
	await expectReplicas("Welcome", "Welcome", "Welcome");
	expect(await shell("docker compose logs")).not.toMatch(/\[(WARN|ERR\w*)\]/);
});

it("a bad value reaches only one replica, and a rollback repairs it", async () => {
	await shell("disco kv put service/api/prod/GREETING bad");
	const isWarning = async () => /^WARNING/m.test((await outcome("disco", ["status"], options)).stdout);
	await eventually("the halt of the rollout", isWarning, 180_000);
	await expectReplicas("Welcome", "Welcome", "bad");

	expect(await shell("disco kv log service/api/prod/")).toMatch(/service\/api\/prod\/GREETING +\S?bad\S?\n$/);
	await shell("disco kv rollback service/api/prod/GREETING");
	await expectReplicas("Welcome", "Welcome", "Welcome");
});

it("the token can neither change the settings nor read other keys", async () => {
	for (const words of ["put -token-file api.token service/api/prod/GREETING no", "get -token-file api.token other"]) {
		const result = await outcome("disco", ["kv", ...words.split(" ")], options);
		expect(result, words).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("denied") });
	}
});
