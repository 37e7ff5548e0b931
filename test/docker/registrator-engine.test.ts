import { readFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { ClusterStatus } from "../../protocol/api/index.ts";
import { newHost } from "../support/addresses.ts";
import { type Background, background, eventually, succeed } from "../support/programs.ts";
import { agents, label, removeContainers, run, start, waitForServiceCount } from "./registrator-world.ts";

// Tests a real engine that stops responding, and ports that differ only in their protocol.

const disco = agents.find(({ name }) => name === "disco");
if (disco === undefined) throw new Error("disco is one of the agents");
const status = `${newHost()}:9099`;

describe("disco-registrator and its engine", () => {
	let registry: Background;
	let registrator: Background;
	beforeAll(async () => {
		await removeContainers();
		registry = await start(disco);
		const words = ["-internal", "-http", status, `consul://${disco.address}:8500`];
		registrator = background(process.execPath, ["dist/disco-registrator.js", ...words]);
	});
	afterAll(async () => {
		await removeContainers();
		await registrator?.stop();
		await registry?.stop("SIGKILL");
	});

	it("TCP, UDP and SCTP on one port are three services; a container without ports is logged", async () => {
		await run("rt-dns", "--expose", "53/tcp", "--expose", "53/udp", "--expose", "53/sctp");
		await run("rt-none");
		const found = await waitForServiceCount(disco.address, 3);
		const id = `${hostname()}:rt-dns:53`;
		expect(found.map(({ ID, Tags }) => [ID, Tags]).sort()).toEqual([
			[id, []],
			[`${id}:sctp`, ["sctp"]],
			[`${id}:udp`, ["udp"]],
		]);
		await eventually("the log names it", () =>
			registrator.output().includes("container rt-none is skipped: it exposes no port"),
		);
	});

	it("a crash stays a warning until the container is started or removed, and a stop is none", async () => {
		const docker = (...words: readonly string[]) => succeed("docker", words);
		const expectCrashed = (...texts: readonly string[]) =>
			eventually(`the warnings are: ${texts.join()}`, async () => {
				const { Problems } = (await (
					await fetch(`http://${disco.address}:8500/v1/disco/verdict`)
				).json()) as ClusterStatus;
				const found = Problems.flatMap(({ Code, Reason }) => (Code === "container-crashed" ? (Reason ?? "") : []));
				return found.sort().join() === texts.join();
			});

		// Each container fails when the file exists, and runs normally again after a restart.
		const script = "until rm /fail 2>/dev/null; do sleep 0.2; done; exit 3";
		const launch = (name: string, ...options: readonly string[]) =>
			docker(
				"run",
				"-d",
				"--name",
				name,
				"--expose=80",
				"--env=SERVICE_NAME=rt-api",
				"--label",
				label,
				...options,
				"busybox:static",
				"sh",
				"-c",
				script,
			);
		const fail = (name: string) => docker("exec", "-d", name, "touch", "/fail").then(() => docker("wait", name));
		await launch("rt-task", "--label=com.docker.compose.oneoff=True");
		for (const name of ["rt-stopped", "rt-failed", "rt-killed"]) await launch(name);
		await waitForServiceCount(disco.address, 6);

		await fail("rt-task");
		await docker("stop", "-t", "0", "rt-stopped");
		await fail("rt-failed");
		process.kill(Number(await docker("inspect", "-f", "{{ .State.Pid }}", "rt-killed")), "SIGKILL");

		const failed = "container rt-failed has crashed (exit code 3)";
		await expectCrashed(failed, "container rt-killed has crashed (exit code 137)");
		await waitForServiceCount(disco.address, 3);

		await docker("rm", "rt-killed");
		await expectCrashed(failed);
		await docker("start", "rt-failed");
		await expectCrashed();
		await docker("rm", "-f", "rt-failed");
	});

	it("/ready reports an engine that accepts connections and never responds", async () => {
		const ready = async () => (await fetch(`http://${status}/ready`)).status;
		await eventually("ready", async () => (await ready()) === 200);
		const engine = Number(readFileSync(join(process.env["DISCO_ENGINE"] ?? "", "dockerd.pid"), "utf8"));
		process.kill(engine, "SIGSTOP");
		try {
			await eventually("not ready", async () => (await ready()) === 503);
		} finally {
			process.kill(engine, "SIGCONT");
		}
		await eventually("ready again", async () => (await ready()) === 200, 60_000);
		await waitForServiceCount(disco.address, 3);
	});
});
