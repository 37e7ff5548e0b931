import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { freePort } from "../agent/support.ts";
import { readBlocks } from "../documents/pages.ts";
import { launchAgent } from "../support/agent-process.ts";
import { Browser } from "../support/crowd/browser.ts";
import { startCrowd, withoutStreams } from "../support/crowd/index.ts";
import { background, eventually, outcome, succeed } from "../support/programs.ts";

/** Runs the README's three commands in slim containers. disco-template is PID 1 in a container that has no `ps`. */

const image = "three-lines";
const docker = async (...args: string[]) => (await succeed("docker", args, { timeoutMs: 120_000 })).trim();

async function buildImage(): Promise<void> {
	const directory = mkdtempSync(join(tmpdir(), "disco-three-lines-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));

	for (const file of ["haproxy/haproxy.ctmpl", "haproxy/reload", "demo/api/server.mjs"]) {
		cpSync(join("examples", file), join(directory, "app", file.split("/").at(-1) ?? ""));
	}

	const [base = ""] = readBlocks("docs/migration/move.md", "dockerfile", "In your own nginx or HAProxy image");
	const own =
		"RUN ln -s /opt/disco/disco-env.js /usr/local/bin/disco-env\nCOPY app /app\nWORKDIR /app\nENV PATH=$PATH:/app";
	writeFileSync(join(directory, "Dockerfile"), `${base}${own}\n`);
	await docker("build", "--network=none", "-t", image, directory);
}

/** Starts the agent and the registrator at the bridge's address, which containers can reach. */
async function startRegistry(): Promise<{ readonly bridge: string; readonly address: string }> {
	const bridge = /inet ([\d.]+)/.exec(await succeed("ip", ["-4", "-o", "addr", "show", "docker0"]))?.[1] ?? "";
	const port = await freePort(bridge);
	const address = `${bridge}:${port}`;

	const agent = launchAgent(["-dev", `-http-port=${port}`, "-dns-port=-1"], { host: bridge, until: "test" });
	const key = `http://${address}/v1/kv/service/api/prod/GREETING`;
	await agent.ready("the agent", async () => (await fetch(key, { method: "PUT", body: "Hello" })).ok);

	const registrator = background(process.execPath, ["dist/disco-registrator.js", "-internal", `consul://${address}`]);
	onTestFinished(() => registrator.stop("SIGKILL"));
	return { bridge, address };
}

it("ten reloads leave one HAProxy and no zombie, and no request fails", async () => {
	const containers: string[] = [];
	onTestFinished(async () => {
		await outcome("docker", ["rm", "-f", ...containers]);
		await outcome("docker", ["rmi", image]);
	});
	const [{ address }] = await Promise.all([startRegistry(), buildImage()]);

	const run = async (options: readonly string[], line: string) => {
		const id = await docker("run", "-d", "-e", `CONSUL_HTTP_ADDR=${address}`, ...options, image, ...line.split(" "));
		containers.push(id);
		return id;
	};
	const labels = [
		"-e",
		"SERVICE_5000_NAME=api",
		"-e",
		"SERVICE_5000_CHECK_HTTP=/health",
		"-e",
		"SERVICE_5000_CHECK_INTERVAL=200ms",
	];
	const startApi = () => run(labels, "disco-env -prefix service/api/prod node server.mjs");

	const balancer = await run(
		["-e", "HAPROXY_BIND=:8080", "--stop-signal=SIGUSR1"],
		"disco-template -template haproxy.ctmpl:haproxy.cfg -exec reload",
	);
	const inBalancer = (script: string) => docker("exec", balancer, "sh", "-c", script);
	const host = await docker(
		"inspect",
		"-f",
		"{{ range .NetworkSettings.Networks }}{{ .IPAddress }}{{ end }}",
		balancer,
	);
	const site = { url: "http://api.localhost/", address: `${host}:8080` };
	const browser = new Browser(site, "fresh");

	async function addApi(): Promise<string> {
		const id = await startApi();
		await eventually(
			"the new instance",
			async () => (await browser.visit(20_000)).responder?.instance === id.slice(0, 12),
		);
		return id;
	}

	/** Causes a reload, which a change of instances does not. */
	async function addService(name: string): Promise<void> {
		const readPid = () => inBalancer("grep . haproxy.pid");
		const before = await readPid();

		const body = JSON.stringify({ Name: name, Address: "127.0.0.1", Port: 1 });
		expect((await fetch(`http://${address}/v1/agent/service/register`, { method: "PUT", body })).status).toBe(200);
		await eventually("a new HAProxy", async () => (await readPid()) !== before);
	}

	let previous = await addApi();
	const crowd = await startCrowd({ sites: [site], kinds: withoutStreams, perSecond: 100, openMax: 64 });
	onTestFinished(async () => void (await crowd.stop()));

	for (let round = 0; round < 5; round++) {
		const next = await addApi();
		await addService(`before${round}`);
		await docker("stop", previous);
		await addService(`after${round}`);
		previous = next;
	}

	const { failures, details, instances } = await crowd.stop();
	expect(failures, details).toEqual({});
	expect(instances.length).toBeGreaterThanOrEqual(5);

	// A zombie still has its name.
	const countHaproxies = () => inBalancer("cat /proc/[0-9]*/comm | grep -c haproxy");
	await eventually("one HAProxy", async () => (await countHaproxies()) === "1", 60_000);

	await docker("stop", "-t", "60", balancer);
	expect(await docker("inspect", "-f", "{{ .State.ExitCode }}", balancer)).toBe("12");
}, 300_000);
