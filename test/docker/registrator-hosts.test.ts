import { mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { hostname } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { newHost } from "../support/addresses.ts";
import { type Background, background, eventually, outcome, succeed } from "../support/programs.ts";
import { agents, removeContainers, run, start, waitForServiceCount } from "./registrator-world.ts";
import { makeTlsFiles } from "./tls-files.ts";

// Tests two Docker engines. The second one uses TLS, and is stopped and started again while its containers continue to
// run.

const agent = agents.find(({ name }) => name === "disco");
if (agent === undefined) throw new Error("disco is one of the agents");
const address = newHost();
/** The second engine needs its own bridge, because an engine without one removes the other engine's bridge. */
const bridge = "rt-bridge";
const url = `tcp://${address}:2376`;

describe("disco-registrator with two Docker hosts", () => {
	let dir: string;
	let registry: Background;
	let second: Background;
	let registrator: Background;
	const env = () => ({ DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: dir });
	/** Runs a command on the second engine, whose containers use the host's network. */
	const onSecondEngine = (...args: string[]) => succeed("docker", ["-H", url, ...args], { env: env() });
	const runThere = (name: string, port: number, ...options: string[]) =>
		onSecondEngine(
			...["run", "-d", "--name", name, "--network", "host", "--expose", String(port), "-e", "SERVICE_NAME=rt-there"],
			...[...options, "busybox:static", "sleep", "1000"],
		);
	const ids = async (count: number) => (await waitForServiceCount(agent.address, count)).map(({ ID }) => ID).sort();

	const startSecond = async () => {
		const tls = ["--tlscacert", "ca.pem", "--tlscert", "server.pem", "--tlskey", "server-key.pem"];
		second = background("dockerd", [
			...["--data-root", join(dir, "data"), "--exec-root", join(dir, "exec"), "--pidfile", join(dir, "pid")],
			...[
				"--bridge",
				bridge,
				"--iptables=false",
				"--live-restore",
				"--storage-driver",
				"overlay2",
				"--log-level",
				"warn",
				"-H",
				url,
			],
			...["--tlsverify", ...tls.map((word) => (word.startsWith("--") ? word : join(dir, word)))],
		]);
		await eventually("the second Docker answers", async () => {
			expect(second.child.exitCode, second.output()).toBeNull();
			return (await onSecondEngine("version")) !== "";
		});
	};

	beforeAll(async () => {
		await removeContainers();
		// This is on the first engine's tmpfs, because overlay2 fails if the temporary directory is on an overlay.
		dir = await mkdtemp(join(process.env["DISCO_ENGINE"] ?? "", "data/second-"));
		await mkdir(join(dir, "exec"));
		await makeTlsFiles(dir, address);
		await succeed("ip", ["link", "add", bridge, "type", "bridge"]);
		await succeed("ip", ["addr", "add", "172.31.44.1/24", "dev", bridge]);
		await succeed("ip", ["link", "set", bridge, "up"]);
		await startSecond();
		await succeed("sh", ["-c", `docker save busybox:static | env -u DOCKER_HOST docker -H ${url} load`], {
			env: env(),
		});
		registry = await start(agent);

		const engine = process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock";
		registrator = background(
			process.execPath,
			[
				"dist/disco-registrator.js",
				"-internal",
				"-docker",
				engine,
				"-docker",
				`second=${url}`,
				`consul://${agent.address}:8500`,
			],
			{ env: env() },
		);
	});
	afterAll(async () => {
		await removeContainers();
		await registrator?.stop();
		await registry?.stop("SIGKILL");

		if (second !== undefined) {
			const left = (await onSecondEngine("ps", "-aq")).split("\n").filter(Boolean);
			if (left.length > 0) await onSecondEngine("rm", "-f", ...left);
			await second.stop();
			await succeed("ip", ["link", "delete", bridge]);
		}

		if (dir === undefined) return;
		// Unmount whatever a killed engine has left behind; otherwise the directory cannot be removed.
		const mounts = (await readFile("/proc/mounts", "utf8")).split("\n").map((line) => line.split(" ")[1] ?? "");
		for (const mount of mounts.filter((path) => path.startsWith(`${dir}/`)).reverse())
			await outcome("umount", ["-l", mount]);
		await rm(dir, { recursive: true, force: true });
	});

	it("registers the containers of both, also if they have the same names", async () => {
		await run("rt-one", "--expose", "80");
		await runThere("rt-one", 8080);
		expect(await ids(2)).toEqual([`${hostname()}:rt-one:80`, "second:rt-one:8080"].sort());
		const found = (await waitForServiceCount(agent.address, 2)).find(({ ID }) => ID.startsWith("second:"));
		// Ports are published on the host where Docker runs.
		expect(found).toMatchObject({ Address: address, Port: 8080 });
		await onSecondEngine("rm", "-f", "rt-one");
		expect(await ids(1)).toEqual([`${hostname()}:rt-one:80`]);
	});

	it("while one Docker is away, running containers stay registered, and those that ended are removed afterwards", async () => {
		await runThere("rt-stays", 8081);
		await runThere("rt-goes", 8082);
		expect(await ids(3)).toEqual([`${hostname()}:rt-one:80`, "second:rt-goes:8082", "second:rt-stays:8081"].sort());
		const pid = (await onSecondEngine("inspect", "-f", "{{.State.Pid}}", "rt-goes")).trim();
		await second.stop();
		await eventually("it is missed", () => registrator.output().includes(`cannot reach Docker at ${url}`));
		process.kill(Number(pid), "SIGKILL");
		await run("rt-two", "--expose", "80");
		expect(await ids(4)).toContain("second:rt-stays:8081");
		await startSecond();
		expect(await ids(3)).toEqual([`${hostname()}:rt-one:80`, `${hostname()}:rt-two:80`, "second:rt-stays:8081"].sort());
		expect(registrator.output()).not.toContain("deregistered: id=second:rt-stays:8081");
	});

	it("does not connect without a certificate to a Docker that requires one", async () => {
		const uri = `consul://${agent.address}:8500`;
		const certificates = { DOCKER_HOST: url, DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: join(dir, "exec") };
		const program = [process.execPath, ["dist/disco-registrator.js", "-once", uri]] as const;
		const missing = await outcome(...program, { env: certificates });
		expect(missing).toMatchObject({
			exitCode: 1,
			stderr: expect.stringMatching(/^disco-registrator: DOCKER_CERT_PATH: ENOENT/),
		});
		const plain = await outcome(...program, { env: { ...certificates, DOCKER_TLS_VERIFY: "" } });
		expect(plain.exitCode).toBe(1);
		expect(plain.stderr).toContain(url);
	});
});
