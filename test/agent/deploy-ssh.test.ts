import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { type Background, background, eventually, succeed, whileRunning } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { freePort } from "./support.ts";

// Counts how often the real Docker CLI and Compose log in to a real sshd. The engine behind it has no containers.

// A longer path would leave no room for the sockets below it.
const directory = mkdtempSync("/tmp/ssh-test-");
const temporary = join(directory, "tmp");
const engine = createServer((request, response) => {
	const isList = /\/(?:containers\/json|networks)(?:\?|$)/.test(request.url ?? "");
	const body = isList ? [] : { Id: "sha256:1", ApiVersion: "1.48", Volumes: [] };
	const status = /\/containers\/.+\/json/.test(request.url ?? "") ? 404 : 200;
	response.writeHead(status, { "Content-Type": "application/json", "Api-Version": "1.48" }).end(JSON.stringify(body));
});
const address = `ssh://shop${directory}/docker.sock`;
const env = {
	PATH: `${directory}:${process.env["PATH"]}`,
	TMPDIR: temporary,
	DOCKER_CONFIG: directory,
	DOCKER_HOST: undefined,
	DOCKER_CONTEXT: undefined,
};
let sshd: Background;

beforeAll(async () => {
	const [key, port] = [join(directory, "key"), await freePort("127.0.0.1")];
	await succeed("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
	for (const path of ["/run/sshd", temporary, join(directory, "cli-plugins")]) mkdirSync(path, { recursive: true });
	symlinkSync(programPath("docker-compose"), join(directory, "cli-plugins/docker-compose"));

	const settings = [
		`ListenAddress=127.0.0.1:${port}`,
		`AuthorizedKeysFile=${key}.pub`,
		"AuthenticationMethods=publickey",
		"StrictModes=no",
		"PidFile=none",
		"UsePAM=yes",
		// With the real HOME, each login would run this machine's .bashrc.
		`SetEnv=HOME=${directory}`,
	];
	sshd = background(programPath("sshd"), ["-De", "-f/dev/null", `-h${key}`, ...settings.map((each) => `-o${each}`)]);
	await once(engine.listen(join(directory, "docker.sock")), "listening");
	await whileRunning([sshd], "sshd listens", () => sshd.output().includes("Server listening"));

	// The host is only reachable with the user's own configuration.
	const config = [
		`Host shop\nPort ${port}\nIdentityFile ${key}\nHostName 127.0.0.1`,
		`UserKnownHostsFile ${directory}/known\nStrictHostKeyChecking accept-new\nControlPath ${directory}/own`,
	];
	writeFileSync(join(directory, "ssh_config"), config.join("\n"));
	const wrapper = `#!/bin/sh\nexec ${programPath("ssh")} -F ${directory}/ssh_config "$@"\n`;
	writeFileSync(join(directory, "ssh"), wrapper, { mode: 0o755 });

	// Compose inspects all these images at the same time, which takes more sessions than sshd allows.
	const services = Array.from({ length: 12 }, (_, index) => [
		`s${index}`,
		{ image: `shop:${index}`, network_mode: "none" },
	]);
	writeFileSync(join(directory, "compose.yaml"), JSON.stringify({ services: Object.fromEntries(services) }));
});

afterAll(async () => {
	await sshd.stop();
	engine.close();
	rmSync(directory, { recursive: true });
});

const count = (pattern: RegExp) => sshd.output().match(pattern)?.length ?? 0;
const logins = () => count(/Accepted publickey/g);

/** Runs statements in a separate process that has connected the way `disco deploy` does. */
function connectAndRun(statements: string, variables: Record<string, string>): Background {
	const adapters = join(process.cwd(), "deploy/adapters");
	const script = `
		import { Compose } from "${adapters}/compose.ts";
		import { DockerCli } from "${adapters}/docker-cli.ts";
		import { Engine } from "${adapters}/engine.ts";
		import { EngineConnections } from "${adapters}/engine-connections.ts";
		const cli = new DockerCli(undefined, process.env);
		const engine = new Engine(new EngineConnections(cli), "shop");
		const compose = new Compose(cli, ["--project-directory=${directory}"]);
		await engine.containers([]);
		${statements}`;

	const args = ["--import", "./test/support/load-typescript.mjs", "--input-type=module", "--eval", script];
	const run = background(process.execPath, args, { env: { ...env, ...variables } });
	onTestFinished(() => run.stop());
	return run;
}

const ownDirectories = () => readdirSync(temporary).filter((name) => name.startsWith("disco-ssh-"));

async function expectSuccess(run: Background): Promise<void> {
	expect((await run.exited).code, run.output()).toBe(0);
}

it("logs in once for a context, although Compose opens more than ten connections", async () => {
	await succeed("docker", ["context", "create", "shop", `--docker=host=${address}`], { env });
	const before = logins();

	const dryRun = "await compose.findOutdated((await compose.read([])).project, []); engine.close();";
	await expectSuccess(connectAndRun(dryRun, { DOCKER_CONTEXT: "shop" }));

	expect(logins() - before).toBe(1);
	expect(ownDirectories()).toEqual([]);
});

it("logs in again after the connection has died, and leaves nothing behind after kill -9", async () => {
	const before = logins();
	const afterSignal = `process.once("SIGUSR2", () => cli.run(["ps"]).then(() => console.log("again")));`;
	const run = connectAndRun(`${afterSignal} setInterval(() => {}, 1000); console.log("ready");`, {
		DOCKER_HOST: address,
	});
	await whileRunning([run], "the connection", () => run.output().includes("ready"));

	const own = join(temporary, ownDirectories()[0] ?? "");
	expect(statSync(own).mode & 0o777).toBe(0o700);
	const master = () => succeed("sh", ["-c", `ssh -S ${own}/%C -O check shop 2>&1 | tr -cd 0-9`], { env }).then(Number);
	const first = await master();
	expect(first).toBeGreaterThan(1);

	process.kill(first, "SIGKILL");
	run.child.kill("SIGUSR2");
	await whileRunning([run], "a command after the loss", () => run.output().includes("again"));
	expect(logins() - before).toBe(2);

	const logouts = count(/Disconnected from user/g);
	await run.stop("SIGKILL");
	await eventually("the cleanup", () => !existsSync(own) && count(/Disconnected from user/g) > logouts);
});

it("uses a connection that the user already shares", async () => {
	const master = background("ssh", ["-MN", "shop"], { env });
	onTestFinished(() => master.stop());
	await whileRunning([master], "the user's connection", () => existsSync(join(directory, "own")));
	const before = logins();

	await expectSuccess(connectAndRun("engine.close();", { DOCKER_HOST: address }));
	expect(logins()).toBe(before);
});
