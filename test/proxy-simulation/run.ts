import { setImmediate } from "node:timers/promises";
import { Containers, sites } from "./containers.ts";
import { difference } from "./convergence.ts";
import { Edge } from "./edge.ts";
import { changes, failures, renewCertificate, type Scene } from "./events.ts";
import { Isolation } from "./isolation.ts";
import { Visitors } from "./visitors.ts";
import { World } from "./world.ts";

const eventCount = 4;
/** A missing reply, a wait for held requests and a retried reload add up to about this long. */
const convergenceMs = 60_000;

export interface Outcome {
	/** The first broken invariant. */
	readonly violation: string | undefined;
	readonly steps: number;
	readonly simulatedMs: number;
}

/** Runs disco-edge from its start to its stop, with the events and faults of one seed. */
export async function runSeed(seed: number, trace?: (line: string) => void): Promise<Outcome> {
	const world = new World(seed, trace);
	const edge = new Edge(world);
	const report = () => world.clock.after(world.between(1, 50), () => edge.containersChanged(containers.services()));
	const containers: Containers = new Containers(world, report);
	const scene = { world, edge, containers };

	let hasEnded = false;
	world.start(play(scene).then(() => (hasEnded = true)));

	const isolation = new Isolation(scene);
	let steps = 0;
	await setImmediate();
	for (; !hasEnded && world.violation === undefined && world.clock.runNext(); steps++) {
		await promisesSettled();
		if (!edge.isAttached) world.disturb(0);
		isolation.check();
	}
	return { violation: world.violation, steps, simulatedMs: world.nowMs };
}

/**
 * Resolves when no promise callbacks are left, provided that it is called after an `await`. This is faster than
 * `setImmediate`.
 */
function promisesSettled(): Promise<void> {
	return new Promise((resolve) => process.nextTick(resolve));
}

async function play(scene: Scene): Promise<void> {
	const { world, edge, containers } = scene;
	for (const site of sites) {
		renewCertificate(scene, site);
		if (world.chance(site.protectedUrl === undefined ? 0.8 : 0.5))
			containers.start(site, { isProtected: world.chance(0.3), compresses: false });
	}
	const exited = edge.run();
	world.start(exited);
	await world.sleep(world.pick([0, 8_000, 8_000]));

	// A third of the seeds have no failures, because failures waive the requirement to hold requests.
	const hasFailures = world.chance(2 / 3);
	const faultRate = hasFailures ? world.pick([0, 0.03, 0.15]) : 0;
	const visitors = new Visitors(scene);
	world.faultRate = faultRate;
	await runEvents(scene, hasFailures ? [...changes, ...failures] : changes, visitors);

	world.faultRate = 0;
	world.host.onReload = undefined;
	await converge(scene, visitors);

	world.faultRate = faultRate;
	await stopDuringDownload(scene, exited);
}

async function runEvents(scene: Scene, events: typeof changes, visitors: Visitors): Promise<void> {
	const { world } = scene;
	let isBusy = true;
	const visit = async () => {
		for (; isBusy; await world.sleep(0, 200)) world.start(visitors.visit(world.pick(sites)));
	};
	world.start(visit());

	const running: (void | Promise<void>)[] = [];
	for (let count = 0; count < eventCount; count++) {
		running.push(world.pick(events)(scene, world.pick(sites)));
		await world.sleep(0, world.pick([100, 500, 2_000]));
	}
	for (const event of running) await event;

	await world.sleep(2_000);
	isBusy = false;
}

async function converge(scene: Scene, visitors: Visitors): Promise<void> {
	const { world } = scene;
	const endMs = world.nowMs + convergenceMs;

	for (let equalRounds = 0; equalRounds < 3; await world.sleep(1_000)) {
		const found = difference(scene) ?? (visitors.open > 0 ? "requests still wait" : undefined);
		equalRounds = found === undefined ? equalRounds + 1 : 0;
		if (found !== undefined && world.nowMs > endMs) world.fail(`converges: ${found}`);
	}
}

/** Checks that the container exits after its last request, and not before. */
async function stopDuringDownload({ world, edge }: Scene, exited: Promise<void>): Promise<void> {
	const worker = world.host.workers.find(({ isListening }) => isListening);
	const download = { backend: "download" };
	worker?.streams.add(download);
	world.clock.after(world.between(0, world.faultRate > 0 ? 8_000 : 1_500), () => {
		worker?.streams.delete(download);
		world.host.reap();
	});

	world.clock.after(convergenceMs, () => world.fail("converges: the container does not exit"));
	edge.stop();
	await exited;
	if (worker?.streams.has(download)) world.fail("available: the container exits during a request");
}
