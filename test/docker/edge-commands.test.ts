import { once } from "node:events";
import { chownSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed } from "vitest";
import { newDir } from "../routes/support.ts";
import { eventually, outcome } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";
import { runEcho, withoutFailedRequest } from "./edge-upgrade.ts";

// Runs `disco edge` and `disco backup` on the host. Each test continues with the previous test's container.

const machine = edgeMachine();
const dir = newDir();
/** Endless streams and WebSockets are left out, because the commands end them with the old container. */
const kinds = ["fresh", "kept", "freshPost", "post", "http2", "idle", "briefWebSocket"] as const;
const site = { addresses: ["127.0.0.1"], hosts: ["echo.test"], kinds };
const usedPort = createServer();
const secret = "Xq7horse";

async function disco(...words: readonly string[]) {
	const env = { XDG_CONFIG_HOME: dir.path, DISCO_BACKUP_COMMAND: `false ${secret}` };
	const options = { env, timeoutMs: 400_000 };
	const { exitCode, stdout, stderr } = await outcome(process.execPath, [resolve("dist/disco.js"), ...words], options);
	return { exitCode, output: stdout + stderr };
}

const result = (exitCode: number, text: string) => ({ exitCode, output: expect.stringContaining(text) });
const inspect = (field: string) => machine.docker("inspect", "-f", `{{json ${field}}}`, "disco");
const containers = () => machine.docker("ps", "-a", "--filter=name=^disco", "--format={{.Names}}");

beforeAll(async () => {
	await once(usedPort.listen(9480, "127.0.0.1"), "listening");
	await runEcho(machine, "echo.test", "-e", "SERVICE_5000_ROUTE_HOLD=0s");
	const options = ["--name=disco", "--restart=unless-stopped", "--network=host", "-vdisco:/data", "-eKEPT=a b"];
	await machine.docker("run", "-d", ...options, ...machine.socketOptions, "disco-edge");
	await machine.answers("echo.test", "echo");
	expect(await disco("login", "-docker")).toMatchObject({ exitCode: 0 });
}, 180_000);
beforeEach(() => onTestFailed(async () => console.error(await machine.logs())));
afterAll(() => void usedPort.close());
afterAll(() => machine.remove("echo", "disco-old", "disco-failed").finally(dir.remove));

it("changes a variable and upgrades without a failed request", async () => {
	await withoutFailedRequest(machine, site, async () => {
		expect(await disco("edge", "set", "DISCO_HEALTH_PATH=/up")).toEqual(result(0, "Changed"));
		expect(await disco("edge", "upgrade")).toEqual(result(0, "Now serving"));
	});

	expect(await inspect(".Config.Env")).toMatch(/"KEPT=a b".*"DISCO_HEALTH_PATH=\/up"/);
	expect(await inspect(".HostConfig.CapAdd")).toContain("NET_ADMIN");
	expect(await containers()).toBe("disco\n");
}, 600_000);

it.each([
	["is refused before the handover", "DISCO_PROXY_PROTOCOL=true", "needs the load balancer's addresses"],
	["breaks a program after the handover", "DISCO_METRICS=127.0.0.1:9480", "metrics page exited"],
])(
	"goes back without a failed request from a variable that %s",
	async (_, variable, reason) => {
		await withoutFailedRequest(machine, site, async () => {
			expect(await disco("edge", "set", variable)).toEqual(result(1, reason));
		});
		expect(await inspect(".Config.Env")).not.toContain(variable);
		expect(await containers()).toBe("disco\n");
	},
	600_000,
);

it("reports a failing backup command without quoting it", async () => {
	expect(await disco("edge", "set", "DISCO_BACKUP_COMMAND")).toEqual(result(0, "Changed"));
	await eventually("the problem", async () => (await disco("status")).output.includes("BACKUP_FAILED"), 90_000);
	expect(await machine.logs()).not.toContain(secret);
}, 600_000);

it("verifies both kinds of backup, and restores a secret key from one file", async () => {
	const [manual, hourly] = [join(dir.path, "manual.tar.gz"), join(dir.path, "hourly.tar.gz")];
	writeFileSync(join(dir.path, "value"), secret);
	expect(await disco("kv", "put", "-secret", "password", `@${join(dir.path, "value")}`)).toMatchObject({ exitCode: 0 });
	expect(await disco("backup", manual)).toEqual(result(0, "snapshot, identity, login"));
	expect(statSync(manual).mode & 0o777).toBe(0o600);

	const command = 'cp "$DISCO_BACKUP_FILE" /tmp/partial && mv /tmp/partial /tmp/sent';
	expect(await disco("edge", "set", `DISCO_BACKUP_COMMAND=${command}`)).toEqual(result(0, "Changed"));
	await eventually(
		"the hourly backup",
		async () => (await machine.docker("cp", "disco:/tmp/sent", hourly)) === "",
		90_000,
	);
	for (const file of [manual, hourly])
		expect(await disco("snapshot", "verify", file)).toEqual(result(0, "belongs to this cluster"));

	await machine.remove();
	chownSync(manual, 1000, 1000);
	await machine.start(["-restore=/restore/manual.tar.gz"], [...machine.socketOptions, `-v${dir.path}:/restore:ro`]);
	await eventually("the secret", async () => (await machine.disco("kv", "get", "password")) === `${secret}\n`, 90_000);
}, 600_000);
