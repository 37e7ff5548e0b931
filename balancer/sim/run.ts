import type { Excuse } from "../../test/support/excuses.ts";
import { sites } from "./containers.ts";
import { difference } from "./convergence.ts";
import type { EdgeRun } from "./edge-run.ts";
import { changes, failures, renewCertificate, type Scene } from "./events.ts";
import { createScene, runSteps, type Trace } from "./steps.ts";
import { Visitors } from "./visitors.ts";

const eventCount = 4;
/** A missing reply, a wait for held requests and a retried reload add up to about this long. */
const convergenceMs = 60_000;

export interface Outcome {
	/** The first broken invariant. */
	readonly violation: string | undefined;
	readonly excuses: readonly Excuse[];
	readonly steps: number;
	readonly simulatedMs: number;
}

/** Runs disco-edge from its start to its stop, with the events and faults of one seed. Every third has leases. */
export async function runSeed(seed: number, trace?: Trace): Promise<Outcome> {
	const scene = createScene(seed, trace, seed % 3 === 0);
	const steps = await runSteps(scene, play(scene));
	return { violation: scene.world.violation, excuses: scene.world.excuses, steps, simulatedMs: scene.world.nowMs };
}

async function play(scene: Scene): Promise<void> {
	const { world, edge, containers } = scene;
	for (const site of sites) {
		renewCertificate(scene, site);
		if (world.chance(site.protectedUrl === undefined ? 0.8 : 0.5))
			containers.start(site, { isProtected: world.chance(0.3), compresses: false });
	}
	const run = edge.start("edge");
	await world.sleep(world.pick([0, 8_000, 8_000]));

	// A third of the seeds have no failures, because failures can excuse a held request.
	const hasFailures = world.chance(2 / 3);
	const faultRate = hasFailures ? world.pick([0, 0.03, 0.15]) : 0;
	const visitors = new Visitors(scene);
	world.faultRate = faultRate;
	await runEvents(scene, hasFailures ? [...changes, ...failures] : changes, visitors);

	world.faultRate = 0;
	world.host.onReload = undefined;
	await converge(scene, visitors);

	world.faultRate = faultRate;
	await stopDuringDownload(scene, run);
}

async function runEvents(scene: Scene, events: typeof changes, visitors: Visitors): Promise<void> {
	const { world } = scene;
	let isBusy = true;
	const visit = async () => {
		for (; isBusy; await world.sleep(0, 200)) {
			const site = world.pick(sites);
			world.start(world.chance(0.2) ? visitors.visitApi(site) : visitors.visit(site));
		}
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
async function stopDuringDownload({ world }: Scene, run: EdgeRun): Promise<void> {
	// The container waits a second for a successor before it closes its ports.
	const isDownloading = world.download(1_000 + world.between(0, world.faultRate > 0 ? 8_000 : 1_500));

	world.clock.after(convergenceMs, () => world.fail("converges: the container does not exit"));
	run.stop();
	await run.exited;
	if (isDownloading()) world.fail("available: the container exits during a request");
}
