import { once } from "node:events";
import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed, onTestFinished } from "vitest";
import { newDir } from "../routes/support.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";
import { runEcho, waitForLog, withoutFailedRequest } from "./edge-upgrade.ts";

// Tests docs/topics/upgrade.md on one machine. Each test continues with the previous test's containers.
// edge-cluster.test.ts upgrades three machines.

const machine = edgeMachine();
const site = { addresses: ["127.0.0.1"], hosts: ["echo.test"] };
const serving = "serving HTTP";

beforeAll(async () => {
	// Without the hold, even a short gap fails a request.
	await runEcho(machine, "echo.test", "-e", "SERVICE_5000_ROUTE_HOLD=0s");
	await machine.start();
	await machine.answers("echo.test", "echo");
}, 120_000);
beforeEach(() => onTestFailed(async () => console.error(await machine.logs())));
afterAll(() => machine.remove("echo", "later", "disco-old"));

/** Begins a request, and returns a function that completes it. */
async function beginRequest(): Promise<() => Promise<string>> {
	const options = { method: "POST", headers: { host: "echo.test" }, rejectUnauthorized: false, agent: false };
	const asked = request("https://127.0.0.1/echo", options);
	asked.write("begun");
	const [response] = await once(asked, "response");
	return () => {
		asked.end(" and ended");
		return text(response);
	};
}

it("logs only the version, the ports, the routes and the next command", async () => {
	await waitForLog(machine, "disco", "route echo.test -> echo, certificate from the local CA until");
	await waitForLog(machine, "disco", "next:");
	const lines = (await machine.logs()).trim().split("\n");
	// The ports open with the route, which can come before or after the first report.
	const lasting = lines.filter((line) => !/^disco-edge: (route echo|no routes yet|serving no sites yet)/.test(line));
	expect(lasting.sort()).toEqual([
		"disco-edge: next: docker exec disco disco routes",
		"disco-edge: serving HTTP on port 80, HTTPS on 443",
		expect.stringMatching(/^disco-edge: version \S+ on a single machine; the data is in the volume at \/data$/),
	]);
}, 120_000);

it("the old container continues if the new one has a wrong option, cannot start its agent, or is killed", async () => {
	await machine.disco("kv", "put", "kept", "yes");
	await machine.docker("rename", "disco", "disco-old");
	await withoutFailedRequest(machine, site, async () => {
		await machine.start(["-frob"]);
		await waitForLog(machine, "disco", "failed to take over: the agent rejected its options");
		await machine.docker("rm", "-f", "disco");

		await machine.start(["-http-port=80"]);
		await waitForLog(machine, "disco", "failed to take over: the agent exited", 2);
		await waitForLog(machine, "disco-old", serving, 2);
		expect((await machine.logs()).match(/taking over/g)).toHaveLength(1);
		await machine.docker("rm", "-f", "disco");

		// The balancer cannot find this agent, so the handover stalls halfway.
		await machine.start(["-http-port=8501"]);
		await waitForLog(machine, "disco", "the data is in");
		await machine.docker("rm", "-f", "disco");
		await waitForLog(machine, "disco-old", serving, 3);
	});
	expect(await machine.docker("exec", "disco-old", "disco", "kv", "get", "kept")).toBe("yes\n");
}, 300_000);

/** Starts a new container, and waits until its HAProxy is about to start. Returns a function that lets it start. */
async function startWithSlowHaproxy(): Promise<() => void> {
	const dir = newDir();
	onTestFinished(dir.remove);
	const slowHaproxy = `#!/bin/sh
		if [ "$1" = -x ]; then touch /slow/waiting; until [ -e /slow/go ]; do sleep 0.1; done; fi
		exec haproxy "$@"`;
	writeFileSync(join(dir.path, "haproxy"), slowHaproxy, { mode: 0o755 });

	const options = [`--volume=${dir.path}:/slow`, "--env=DISCO_BALANCER_PROGRAM=/slow/haproxy"];
	await machine.start([], [...machine.socketOptions, ...options]);
	await eventually("HAProxy is starting", () => existsSync(join(dir.path, "waiting")), 90_000);
	return () => writeFileSync(join(dir.path, "go"), "");
}

async function pidOf(program: string): Promise<string | undefined> {
	const processes = await machine.docker("top", "disco", "-eo", "pid,args");
	return new RegExp(`^ *(\\d+) .*${program}`, "m").exec(processes)?.[1];
}

const hasBalancerExited = async () => (await pidOf("disco-template.js balancer")) === undefined;

it("the old container keeps its ports if the upgrade fails while the new HAProxy is starting", async () => {
	await withoutFailedRequest(machine, site, async () => {
		const letHaproxyStart = await startWithSlowHaproxy();
		process.kill(Number(await pidOf("disco.js cluster")), "SIGKILL");
		await eventually("the upgrade is abandoned", hasBalancerExited);

		letHaproxyStart();
		await waitForLog(machine, "disco", serving);
		await waitForLog(machine, "disco", "failed to take over: the agent exited");
		await waitForLog(machine, "disco-old", serving, 4);
		await machine.docker("rm", "-f", "disco");
	});
}, 300_000);

it("the old container keeps its ports if the new one is stopped while its HAProxy is starting", async () => {
	await withoutFailedRequest(machine, site, async () => {
		const letHaproxyStart = await startWithSlowHaproxy();
		const stopped = machine.docker("stop", "-t", "60", "disco");
		await eventually("the new container is stopping", hasBalancerExited);

		letHaproxyStart();
		await waitForLog(machine, "disco", serving);
		await stopped;
		await waitForLog(machine, "disco-old", serving, 5);
		await machine.docker("rm", "disco");
	});
}, 300_000);

it("the old container finishes its requests after a handover", async () => {
	const complete = await beginRequest();
	await withoutFailedRequest(machine, site, async () => {
		await machine.start();
		await waitForLog(machine, "disco-old", "can be removed");
	});
	expect(await complete()).toBe("begun and ended");
}, 300_000);

it("the newer container serves after both were killed and started", async () => {
	await machine.docker("kill", "disco-old", "disco");
	await machine.docker("start", "disco-old", "disco");
	await waitForLog(machine, "disco-old", "can be removed", 2);
	await machine.docker("rm", "-f", "disco-old");
	// A reboot would restart it, too.
	await machine.docker("restart", "-t", "0", "echo");
	await machine.answers("echo.test", "echo");
}, 300_000);

it("docker stop lets a request finish", async () => {
	const complete = await beginRequest();
	const stopped = machine.docker("stop", "-t", "60", "disco");
	const refused = 7;
	await eventually(
		"the port is closed",
		async () => (await outcome("curl", ["http://127.0.0.1/"])).exitCode === refused,
	);
	expect(await complete()).toBe("begun and ended");
	await stopped;
	expect(await machine.docker("inspect", "-f", "{{.State.ExitCode}}", "disco")).toBe("0\n");
}, 300_000);

it("after an uncaught error in process 1, the container keeps serving and is unhealthy", async () => {
	const dir = newDir();
	onTestFinished(dir.remove);
	chmodSync(dir.path, 0o755);
	const bug = `if (process.pid === 1) process.on("SIGWINCH", () => { throw new Error("a bug"); });`;
	writeFileSync(join(dir.path, "bug.cjs"), bug);
	const hasHealth = async (status: string) =>
		(await machine.docker("inspect", "-f", "{{.State.Health.Status}}", "disco")) === `${status}\n`;

	await machine.docker("rm", "-f", "disco");
	const options = [`--volume=${dir.path}:/bug`, "--env=NODE_OPTIONS=--require=/bug/bug.cjs"];
	await machine.start([], [...machine.socketOptions, ...options]);
	await machine.answers("echo.test", "echo");
	await eventually("the container is healthy", () => hasHealth("healthy"), 90_000);

	await withoutFailedRequest(machine, site, async () => {
		await machine.docker("kill", "-s", "WINCH", "disco");
		await waitForLog(machine, "disco", "unexpected error: Error: a bug");
		await eventually("the container is unhealthy", () => hasHealth("unhealthy"), 90_000);
	});
}, 300_000);

it("with the socket's directory mounted, the container follows a restarted Docker without restarting", async () => {
	const engineDir = dirname(String(process.env["DOCKER_HOST"]).replace("unix://", ""));
	const mount = `--mount=type=bind,src=${engineDir},dst=/host/run,readonly,bind-recursive=disabled`;
	await machine.docker("rm", "-f", "disco");
	await machine.start([], [mount, "--env=DOCKER_HOST=unix:///host/run/docker.sock"]);
	await machine.answers("echo.test", "echo");
	await expect(machine.docker("exec", "-u", "disco", "disco", "ls", "/host/run")).rejects.toThrow("Permission denied");

	await withoutFailedRequest(machine, site, async () => {
		await succeed("bash", ["scripts/docker-engine.sh", "restart", engineDir]);
		await machine.answers("later.test", await machine.run("later", "-e", "SERVICE_5000_ROUTE=later.test"));
	});
	expect(await machine.docker("inspect", "-f", "{{.RestartCount}}", "disco")).toBe("0\n");
}, 300_000);
