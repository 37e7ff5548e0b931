/**
 * Compares `disco deploy` with `docker compose up -d` under 100 POSTs a second. Needs root, `npm run tools` and a
 * build.
 *
 *   npm run bench -- deploy [one] [three] [bad] [compose]
 */
import { rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { DeployProject } from "../test/docker/deploy-project.ts";
import { ThreeMachines } from "../test/docker/edge-cluster.ts";
import { edgeMachine } from "../test/docker/edge-machine.ts";
import { applicationMount } from "../test/support/application.mjs";
import { eventually, succeed } from "../test/support/programs.ts";
import { insidePrivateEngine, isInsideEngine, provideEdgeImage } from "./private-engine.ts";
import { figure } from "./report/cells.ts";
import { report } from "./report/table.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 10);
const parts = process.argv.length > 2 ? process.argv.slice(2) : ["one", "bad", "three", "compose"];
const startMs = 1_000;
const monitorMs = 1_000;
/** Node's default keep-alive timeout. */
const keepAliveMs = 5_000;
/** With plain Compose, a bad version keeps running until a person notices it. */
const noticeMs = 10_000;
const badVersionLabels = {
	crashes: "a version that crashes",
	deaf: "a version that never listens",
	fails: "a version that returns 500",
	"posts-fail": "a version that passes its probe, and returns 500 for every POST",
};

if (!isInsideEngine()) {
	insidePrivateEngine(["bench/deploy.ts", ...parts]);
	process.exit(0);
}

const project = new DeployProject("bench");
/** Kept in memory, so that a busy disk does not block the application. */
const deliveries = join("/dev/shm", basename(project.directory));
writeFileSync(deliveries, "");

function write(version: string, monitor = `${monitorMs}ms`): void {
	const web = project.web(version, {
		update: { monitor, order: "start-first" },
		volumes: [applicationMount, `${deliveries}:/deliveries`],
		environment: { START_MS: String(startMs), KEEP_ALIVE_MS: String(keepAliveMs), DELIVERIES: "/deliveries" },
	});
	project.write({ web });
}

/** The cells of each row by its label: first that of `disco deploy`, then that of Compose. */
const rows = new Map<string, string[]>();
const addCell = (label: string, cell: string) => rows.set(label, [...(rows.get(label) ?? []), cell]);

/** Records how many requests fail or arrive twice while the given work runs. */
async function measure(
	title: string,
	addresses: readonly string[],
	work: (see: (version: string) => boolean) => Promise<unknown>,
) {
	writeFileSync(deliveries, "");
	const crowd = await project.visit(addresses, { kinds: ["post"], perSecond: 100, deliveries });
	await work(crowd.sees).finally(crowd.stop);

	const { visits, failed, doubled, failures } = await crowd.stop();
	if (Object.keys(failures).length > 0) console.error(title, failures);
	const cell = `${failed.toLocaleString("en-US")} of ${visits.toLocaleString("en-US")} failed`;
	addCell(title, doubled === 0 ? cell : `${cell}, ${doubled} duplicated`);
}

async function goodVersions(title: string, hosts: readonly string[], addresses: readonly string[]): Promise<void> {
	const deploy = () => project.deploy(...hosts);
	const composeUp = async () => {
		for (const host of hosts) await project.docker(host, "compose", "up", "-d");
	};
	write("first");
	await deploy();

	for (const [name, update] of Object.entries({
		disco: deploy,
		...(parts.includes("compose") && { Compose: composeUp }),
	})) {
		const overheads: number[] = [];
		await measure(`${rounds} good versions on ${title}`, addresses, async (see) => {
			for (let round = 0; round < rounds; round++) {
				write(`${name}-${round}`);
				const beganMs = performance.now();
				await update();
				await eventually("the new version", () => see(`${name}-${round}`));
				overheads.push((performance.now() - beganMs - startMs - (update === deploy ? monitorMs : 0)) / 1_000);
				// Requests that are still being held must not overlap with the next update.
				if (update === composeUp) await sleep(3_000);
			}
		});
		if (hosts.length === 1) addCell("time beyond the application's start and the watch", figure("s", overheads));
	}
}

async function badVersions(): Promise<void> {
	write("good");
	await project.deploy();

	for (const [version, label] of Object.entries(badVersionLabels)) {
		write(version, "10s");
		await measure(label, ["127.0.0.1"], () => project.failToDeploy(`-timeout=${noticeMs}ms`));
		if (!parts.includes("compose")) continue;

		await measure(label, ["127.0.0.1"], async (see) => {
			await project.docker("compose", "up", "-d");
			await sleep(noticeMs);
			write(`after-${version}`);
			await project.docker("compose", "up", "-d");
			await eventually("the good version", () => see(`after-${version}`));
		});
	}
}

const [machine, cluster] = [edgeMachine(), new ThreeMachines("203.0.113")];
try {
	await provideEdgeImage();
	await machine.start();
	if (parts.includes("one")) await goodVersions("one machine", [`-H=${process.env["DOCKER_HOST"]}`], ["127.0.0.1"]);
	if (parts.includes("bad")) await badVersions();
	await machine.remove();

	if (parts.includes("three")) {
		await cluster.start("node:24-trixie-slim");
		await cluster.formCluster();
		await cluster.allVote();
		const sockets = await Promise.all(cluster.all.map(({ command }) => succeed(...command("printenv", "DOCKER_HOST"))));
		await goodVersions(
			"three machines",
			sockets.map((socket) => `-H=${socket.trim()}`),
			[0, 1, 2].map(cluster.addressOf),
		);
	}

	const head = ["", "`disco deploy`", ...(parts.includes("compose") ? ["`docker compose up -d`"] : [])];
	report({ name: "Deployments", head, rows: [...rows].map(([label, cells]) => [label, ...cells]) });
} finally {
	if (cluster.all.length > 0) await cluster.stop();
	await project.remove();
	rmSync(deliveries);
}
