import { DiscoError } from "../../lib/errors.ts";
import { sites } from "./containers.ts";
import { difference } from "./convergence.ts";
import type { EdgeRun } from "./edge-run.ts";
import { renewCertificate, type Scene } from "./events.ts";
import { activeServers } from "./routing.ts";
import { createScene, runSteps, type Trace } from "./steps.ts";

/** The longest wait is that of a container that leaves the volume to others, followed by a handover. */
const convergenceMs = 30_000;

/** A change of the serving container that is in progress. */
interface Change {
	readonly isComplete: () => boolean;
	/** Resolves when the containers that the change or its interruption stops have exited, or have started again. */
	readonly interrupt: (name: string) => Promise<void>;
	/** Whether every site must be reachable at every step. */
	readonly mustServe: () => boolean;
}

interface Upgrade {
	readonly old: EdgeRun;
	readonly next: EdgeRun;
	/** Accepts that the sites are down for a while. */
	readonly allowOutage: () => void;
}

interface Restart {
	readonly old: EdgeRun;
	/** Makes the restart useless, as a stop of Docker or a signal from `docker kill` does. */
	readonly refuse: () => void;
}

async function end(run: EdgeRun, how: "stop" | "kill"): Promise<void> {
	run[how]();
	await run.exited;
}

/** Until the new HAProxy is listening, nothing that happens to the new container may close the old one's ports. */
function endNew(how: "stop" | "kill") {
	return (_: Scene, { next, allowOutage }: Upgrade) => {
		if (next.isListening) allowOutage();
		return end(next, how);
	};
}

/** Like a restart of Docker without live-restore, or a loss of power. */
function restartBoth(how: "stop" | "kill") {
	return async ({ world, edge }: Scene, { old, next, allowOutage }: Upgrade) => {
		allowOutage();
		await Promise.all([end(old, how), end(next, how)]);
		for (const { id } of world.chance(0.5) ? [old, next] : [next, old]) edge.start(id);
	};
}

const upgradeInterruptions: Record<string, (scene: Scene, upgrade: Upgrade) => void | Promise<void>> = {
	"docker stop new": endNew("stop"),
	"docker kill new": endNew("kill"),
	"docker stop old": (_, { old }) => end(old, "stop"),
	"docker kill old"(_, { old, next, allowOutage }) {
		if (!next.isListening) allowOutage();
		return end(old, "kill");
	},
	"docker stop both": restartBoth("stop"),
	"docker kill both": restartBoth("kill"),
	"the new agent crashes": (_, { next }) => next.agent?.kill("SIGKILL"),
	"the new balancer crashes": (_, { next }) => next.balancer?.kill("SIGKILL"),
};

const restartInterruptions: Record<string, (scene: Scene, restart: Restart) => Promise<void>> = {
	async "Docker stops"({ world, edge }, { old, refuse }) {
		if (old.exitCode !== undefined) return void edge.start(old.id);

		refuse();
		await world.sleep(6_000);
		if (old.exitCode !== undefined) world.fail("available: the container exits although nothing would restart it");
	},

	async "docker stop"({ world, edge }, { old }) {
		const expected = old.exitCode ?? 0;
		await end(old, "stop");
		if (old.exitCode !== expected) world.fail(`docker stop ends the container with exit code ${old.exitCode}`);
		edge.start(old.id);
	},

	async "docker kill"({ edge }, { old }) {
		await end(old, "kill");
		edge.start(old.id);
	},

	async "docker run new"({ edge }) {
		edge.start("new");
	},
};

function findInterruption<Interruption>(all: Record<string, Interruption>, name: string): Interruption {
	const found = all[name];
	if (found === undefined) throw new Error(`unknown interruption "${name}"`);
	return found;
}

function upgrade(scene: Scene, old: EdgeRun): Change {
	const next = scene.edge.start("new");
	let mustServe = true;
	const allowOutage = () => {
		mustServe = false;
	};

	return {
		isComplete: () => next.balancer?.isAttached === true,
		interrupt: async (name) => findInterruption(upgradeInterruptions, name)(scene, { old, next, allowOutage }),
		mustServe: () => mustServe,
	};
}

/** The restart after Docker has replaced its socket, during a download that may outlast the restart's time limit. */
function selfRestart(scene: Scene, old: EdgeRun): Change {
	const { world } = scene;
	world.download(world.pick([1_000, 7_000]));

	let isUseful = true;
	const refuse = () => {
		isUseful = false;
	};
	old.hasDeadSocket = true;
	old.registrator?.selfRestart(new DiscoError("DOCKER_SOCKET_REPLACED", "restarting"), () => isUseful);

	return {
		isComplete: () => old.exitCode === 1,
		interrupt: (name) => findInterruption(restartInterruptions, name)(scene, { old, refuse }),
		mustServe: () => false,
	};
}

export const changes = {
	"an upgrade": { begin: upgrade, interruptions: Object.keys(upgradeInterruptions) },
	"a self-restart": { begin: selfRestart, interruptions: Object.keys(restartInterruptions) },
};

export interface Plan {
	readonly seed: number;
	readonly change: keyof typeof changes;
	readonly interruption: string;
	/** The number of steps between the start of the change and its interruption. */
	readonly step: number;
}

/**
 * Starts a container, begins a change and interrupts it. If the change completes before the planned step, it is
 * interrupted then, and `isLastStep` is true.
 */
export async function runInterrupted(plan: Plan, trace?: Trace) {
	const scene = createScene(plan.seed, trace);
	const { world, edge, containers } = scene;
	for (const site of sites) {
		renewCertificate(scene, site);
		containers.start(site, { isProtected: false, compresses: false });
	}

	let change: Change | undefined;
	let steps = 0;
	let isLastStep = false;
	const listeners = new Set<EdgeRun>();
	let onDue: (() => void) | undefined;

	const afterStep = () => {
		for (const run of edge.running) if (run.isListening) listeners.add(run);
		if (change?.mustServe() && !isServing(scene)) world.fail("available: the sites are down");
		if (change === undefined || onDue === undefined) return;

		isLastStep = change.isComplete();
		if (steps++ < plan.step && !isLastStep) return;
		onDue();
		onDue = undefined;
	};

	const play = async () => {
		const old = edge.start("old");
		await becomeHealthy(scene);

		change = changes[plan.change].begin(scene, old);
		const deadline = world.clock.after(2 * convergenceMs, () => world.fail("converges: a container does not exit"));
		await new Promise<void>((resolve) => {
			onDue = resolve;
		});

		world.trace?.(`EVENT step ${plan.step}: ${plan.interruption}`);
		await change.interrupt(plan.interruption);
		deadline.cancel();
		await becomeHealthy(scene);
	};

	await runSteps(scene, play(), afterStep);
	const hasAbandonedStart = [...listeners].some(({ id, exitCode }) => id === "new" && exitCode === 1);
	return { violation: world.violation, isLastStep, hasAbandonedStart };
}

/** Returns whether some worker is listening, and each one that is has a server for every site. */
function isServing({ world }: Scene): boolean {
	const listening = world.host.workers.filter(({ isListening }) => isListening);
	const hasServers = sites.every(({ url }) => listening.every((each) => activeServers(each, each.lookUp(url)).length));
	return listening.length > 0 && hasServers;
}

/** Waits until HAProxy has converged and all containers pass their health checks, twice in a row. */
async function becomeHealthy(scene: Scene): Promise<void> {
	const { world, edge } = scene;
	const endMs = world.nowMs + convergenceMs;

	// Do not wait for the probes of a container that exits meanwhile.
	const check = (run: EdgeRun) => Promise.race([run.healthProblems(), run.exited.then(() => "a container has exited")]);
	for (let passes = 0; passes < 2; ) {
		await world.sleep(500);
		const problem = difference(scene) ?? (await Promise.all(edge.running.map(check))).find(Boolean);

		passes = problem === undefined ? passes + 1 : 0;
		if (problem !== undefined && world.nowMs > endMs) world.fail(`converges: ${problem}`);
	}
}
