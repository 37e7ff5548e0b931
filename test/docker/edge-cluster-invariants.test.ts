import { it } from "vitest";
import { eventually, succeed } from "../support/programs.ts";
import { ThreeMachines } from "./edge-cluster.ts";
import { Edge } from "./invariants/edge.ts";
import { containerEvents, edgeEvents, powerCut } from "./invariants/events.ts";
import { expectStateOfFreshStart, killEachProcess, observe, runSequence, startSites } from "./invariants/sequence.ts";
import { image, System } from "./invariants/system.ts";
import { releasedImage } from "./released-image.ts";

// Tests the four invariants of ARCHITECTURE.md in a cluster, which is first upgraded from the last release.

const length = Number(process.env["DISCO_EVENTS"] ?? 60);
const network = "10.97.0";

it(`three machines keep the invariants through an upgrade and ${length} events`, async (test) => {
	const released = await releasedImage();
	const cluster = new ThreeMachines(network);
	test.onTestFinished(() => cluster.stop());
	await cluster.start("disco-demo-api");
	await succeed("ip", ["addr", "add", `${network}.101/24`, "dev", "machines"]);

	const edges = cluster.all.map((machine, at) => new Edge(machine, `m${at}`));
	const entrances = edges.map((_, at) => cluster.addressOf(at));
	const system = new System(edges, { entrances, insider: `${network}.100`, outsider: `${network}.101` });
	test.onTestFinished(async ({ task }) => {
		if (task.result?.state === "fail") console.error(await cluster.describe());
		system.oracle.close();
		await Promise.all(edges.map((edge) => edge.remove()));
	});

	await edges[0]?.create(released, "init");
	const createToken = () => cluster.at(0).disco("cluster", "token", "create", "-uses=2", "server");
	const [token = ""] = /disco-join-\S+/.exec(await eventually("a join token", createToken, 90_000)) ?? [];
	await Promise.all(edges.slice(1).map((edge) => edge.create(released, "join", token)));
	await cluster.allVote();
	await startSites(system);

	for (const [at, edge] of edges.entries()) {
		await observe(system, `upgrade of machine ${at}`, () => edge.handOver(image));
		await cluster.allVote();
	}
	await killEachProcess(system);

	const events = Object.entries({ ...containerEvents, ...edgeEvents, "power cut": powerCut(cluster) });
	await runSequence(system, events, { seed: 1, length });
	await expectStateOfFreshStart(system);
}, 3_600_000);
