import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, it } from "vitest";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { readBlocks } from "../documents/pages.ts";
import { newDir, send, writeCertificate } from "../routes/support.ts";
import { applicationMount } from "../support/application.mjs";
import { startCrowd } from "../support/crowd/index.ts";
import { background, eventually, succeed } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { ThreeMachines } from "./edge-cluster.ts";

// Follows docs/recipes/provider-load-balancer.md. The page's addresses are replaced by those of the test's machines.

const page = "docs/recipes/provider-load-balancer.md";
const network = "10.213.0";
const provider = `${network}.100`;
const nodeImage = "node:24-trixie-slim";
const waitMs = 90_000;

/** Returns an HAProxy configuration with the settings in the page's table. */
function providerConfiguration(dir: string, addresses: readonly string[]): string {
	const backend = addresses.map((address, at) => `server m${at} ${address}:80 check inter 500ms fall 2 rise 2`);
	return `global
		stats socket ${dir}/provider.sock
	listen machines
		mode http
		bind ${provider}:443 ssl crt ${dir}/site.pem
		timeout connect 5s
		timeout client 60s
		timeout server 60s
		timeout check 10s
		retries 0
		option forwardfor
		http-request set-header x-forwarded-proto https
		option httpchk
		http-check send meth GET uri /disco-health
		http-check expect status 200
		${backend.join("\n")}\n`;
}

it("a provider's load balancer checks the health path, and loses no request while one reboots", async (test) => {
	const [cluster, dir] = [new ThreeMachines(network), newDir()];
	test.onTestFinished(async ({ task }) => {
		if (task.result?.state === "fail") console.error(await cluster.describe());
		await cluster.stop().finally(dir.remove);
	}, 180_000);

	const machines = [0, 1, 2];
	const follow = (at: number, heading: string, block = 0) => {
		const text = readBlocks(page, "bash", heading)[block] ?? "false";
		const disco = `disco() { XDG_CONFIG_HOME=${dir.path}/m${at} ${process.execPath} ${resolve("dist/disco.js")} "$@"; }`;
		const script = `${disco}\ndisco login -docker\n${text.replaceAll("10.0.0.100", provider)}`;
		const [program, args] = cluster.at(at).command("sh", "-ec", script);
		return succeed(program, args, { timeoutMs: 300_000 });
	};

	await cluster.start(nodeImage);
	await cluster.formCluster();
	await cluster.allVote();

	const shop = ["--name=shop", "-eSERVICE_5000_NAME=shop", "-eSERVICE_5000_ROUTE=shop.example.com"];
	for (const at of [1, 2])
		await cluster
			.at(at)
			.docker("run", "-d", ...shop, "-ePORT=5000", `-v${applicationMount}`, nodeImage, "node", "/app.mjs");

	const { ca } = writeCertificate(dir.path, ["shop.example.com"]);
	writeFileSync(join(dir.path, "provider.cfg"), providerConfiguration(dir.path, machines.map(cluster.addressOf)));
	const balancer = background(programPath("haproxy"), ["-db", "-f", join(dir.path, "provider.cfg")]);
	test.onTestFinished(async () => void (await balancer.stop()));

	/** Waits until the provider's last checks of the machines have these statuses, and it has acted on them. */
	const checksAre = (...wanted: readonly number[]) => {
		const read = async () => {
			const stat = await nodeHaproxyClient.ask({ path: join(dir.path, "provider.sock") }, "show stat", 10_000);
			const found = [...stat.matchAll(/^machines,m\d,.*?,(UP|DOWN),.*?L7\w+,(\d+),/gm)];
			return found.map(([, state, status]) => `${state} ${status}`);
		};
		const states = wanted.map((status) => `${status === 200 ? "UP" : "DOWN"} ${status}`);
		return expect.poll(read, { timeout: waitMs }).toEqual(states);
	};
	await checksAre(404, 404, 404);

	for (const at of machines) {
		await follow(at, "Trust the load balancer");
		await cluster.allVote();
	}
	await checksAre(200, 200, 200);

	for (const at of machines) {
		const machine = { host: cluster.addressOf(at), httpPort: 80, httpsPort: 443 };
		const visit = () => send(machine, "http://shop.example.com/", { headers: { "x-forwarded-proto": "https" } });
		await eventually("the shop", async () => (await visit()).status === 200, waitMs);
	}
	const sites = [{ url: "https://shop.example.com/", address: provider, ca }];
	const crowd = await startCrowd({ sites, kinds: ["fresh", "kept", "freshPost", "post"], perSecond: 20 });
	test.onTestFinished(async () => void (await crowd.stop()));

	const moreVisits = async () => {
		const { visits } = crowd.report();
		await eventually("more visits", () => crowd.report().visits > visits + 40, waitMs);
	};

	const rebooted = cluster.at(2);
	await follow(2, "Drain a machine");
	await checksAre(200, 200, 503);
	await moreVisits();

	await rebooted.docker("kill", "disco", "shop");
	await moreVisits();
	await rebooted.docker("start", "disco", "shop");
	await cluster.allVote();
	await eventually("the agent", () => rebooted.disco("maint"), waitMs);
	await checksAre(200, 200, 503);

	await eventually("the end of the maintenance", () => follow(2, "Drain a machine", 1), waitMs);
	await checksAre(200, 200, 200);
	await moreVisits();

	const { failures, details, instances } = await crowd.stop();
	expect(failures, details).toEqual({});
	expect(instances).toHaveLength(2);

	// Neither a deployment nor the status misses the certificate that the provider holds.
	const web = {
		image: nodeImage,
		command: ["node", "/app.mjs"],
		volumes: [applicationMount],
		environment: { PORT: "5000", SERVICE_5000_NAME: "shop", SERVICE_5000_ROUTE: "shop.example.com" },
	};
	const composeFile = join(dir.path, "compose.yaml");
	writeFileSync(composeFile, JSON.stringify({ name: "shop", services: { web } }));
	await succeed(...cluster.at(0).command(process.execPath, resolve("dist/disco.js"), "deploy", "-f", composeFile));
	await eventually("a healthy status", () => cluster.at(0).disco("status"), waitMs);
}, 900_000);
