import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { eventually, outcome } from "../support/programs.ts";
import { program, startAgent, type TestAgent, temporaryDir } from "./support.ts";

const host = newHost();
const secret = "SECRET-7391";
let agent: TestAgent;
beforeAll(async () => {
	agent = await startAgent(host, { args: ["-log-level=debug"] });
	await agent.client.agent.registerService({
		Name: "web",
		Port: 1,
		Meta: { db_password: secret },
		Check: {
			HTTP: `http://user:${secret}@${host}:1/?token=${secret}`,
			Header: { Authorization: [`Bearer ${secret}`], "X-Api-Key": [secret] },
			Interval: "1s",
		},
	});
	await eventually("a failed check", async () =>
		Object.values(await agent.client.agent.checks()).some(({ Output }) => Output.includes("refused")),
	);
});
afterAll(() => agent.kill("SIGKILL"));

const run = (args: readonly string[]) =>
	outcome(process.execPath, [program, ...args], { env: { CONSUL_HTTP_ADDR: agent.httpAddress } });

it("puts no password or token into the archive of disco debug", async () => {
	const output = join(temporaryDir(), "fault");
	expect(await run(["debug", "-duration=2s", "-interval=1s", `-output=${output}`])).toMatchObject({ exitCode: 0 });
	const archive = execFileSync("tar", ["-xzOf", `${output}.tar.gz`], { encoding: "utf8" });
	expect(archive).toContain("SERVICE_CRITICAL");
	expect(archive).toContain(`http://user:***@${host}:1/`);
	expect(archive).not.toContain(secret);
});

it.each([
	[["status"]],
	[["doctor"]],
	[["doctor", "-format=json"]],
	[["dns", "web"]],
	[["watch", "-type=checks", "-service=web"]],
	[["watch", "-type=service", "-service=web"]],
])("prints no password of a check's address in disco %j", async (args) => {
	const { stdout, stderr } = await run(args);
	expect(stdout).toContain("web");
	expect(stdout + stderr).not.toContain(`:${secret}@`);
	expect(stdout + stderr).not.toContain(`token=${secret}`);
});

it.each([`http://user:${secret}@${host}:1`, `user:${secret}@${host}:1`])(
	"prints no password of -http-addr",
	async (given) => {
		const { exitCode, stderr } = await run(["kv", "get", "-http-addr", given, "a"]);
		expect(exitCode).toBe(1);
		expect(stderr).not.toContain(secret);
	},
);
