import { join } from "node:path";
import { fakeRandom } from "../../lib/env/testing/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { previousBuild } from "../cluster/previous-build.ts";
import type { SeparateNetworks } from "../cluster/separate-networks.ts";
import { eventually } from "../support/programs.ts";
import { injectFault } from "./faults.ts";
import { type Engine, realEngine, simulatedEngine } from "./load/containers.ts";
import type { Load } from "./load/load.ts";
import { type Loads, startGuarded, startLoads } from "./loads.ts";
import { describeFault, faults, killableAgents } from "./plan.ts";
import { Samples } from "./samples.ts";
import { World } from "./world.ts";

export interface SoakOptions {
	readonly dir: string;
	readonly networks: SeparateNetworks;
	/** How long faults are injected. This excludes the start and the upgrade, which take longer on a busy machine. */
	readonly forMs: number;
	readonly seed: number;
	/** Runs containers in a real Docker engine instead of a simulated one. */
	readonly hasDocker: boolean;
	/** A multiplier for the normal request rate. */
	readonly load: number;
	readonly say: (text: string) => void;
}

const calmMs = 3_000;
/** The part of the run in which the memory of a new process may grow, because caches fill. */
const settlingShare = 1 / 3;
const settlingMsMin = 60_000;
/** Each new leader resets the TTL of all sessions, so they expire late on a busy machine. */
const convergenceTimeoutMs = 120_000;

export interface SoakResult {
	readonly violations: readonly string[];
	/** Number of programs whose results or growth were checked. */
	readonly checkCount: number;
	/** Number of agents whose growth was not checked, because the faults restarted them too often. */
	readonly skippedCount: number;
}

export async function soak(options: SoakOptions): Promise<SoakResult> {
	const { dir, networks, seed, say } = options;
	const beganMs = performance.now();
	const violations: string[] = [];
	const note = (text: string) => say(`${((performance.now() - beganMs) / 1000).toFixed(1).padStart(7)} s  ${text}`);
	const world = new World(dir, networks, (text) => violations.push(text));
	const engine = await (options.hasDocker ? realEngine : simulatedEngine)(dir);
	let loads: Loads = { all: [], programs: [] };
	let samples: Samples | undefined;
	let measuredCount = 0;

	try {
		await startAgents(world, seed, note);
		loads = startLoads(world, engine, seed, options.load);
		await upgrade(world, note);
		loads = { ...loads, all: [...loads.all, ...(await startGuarded(world, seed))] };
		samples = new Samples(dir, [
			...world.agents.map(({ name, program }) => ({ program, dataDir: join(dir, "data", name) })),
			...loads.programs.map((program) => ({ program })),
		]);
		await disturb(world, engine, { seed, untilMs: performance.now() + options.forMs, note });
		await Promise.all(loads.all.map((load) => load.stop()));
		note("the load has stopped");
		for (const load of loads.all) violations.push(...(await remainingProblems(load, say)));
		const growth = await samples.end(Math.max(settlingMsMin, options.forMs * settlingShare), say);
		violations.push(...growth.tooFast, ...findUnmeasured([...world.agents, ...loads.programs], growth.measured));
		measuredCount = growth.measured.length;
		for (const program of [...world.agents.map((agent) => agent.program), ...loads.programs])
			say(`${program.name}: ${Math.round((program.previousCpuMs + program.cpuMs()) / 1000)} s of CPU time`);
	} catch (error) {
		violations.push(
			`${errorMessage(error)}${error instanceof Error && error.cause !== undefined ? `: ${errorMessage(error.cause)}` : ""}`,
		);
	} finally {
		samples?.stop();
		// The first error was reported above, and must not keep the programs running.
		await Promise.allSettled(loads.all.map((load) => load.stop()));
		await Promise.allSettled(loads.all.map((load) => load.close?.()));
		await Promise.all(loads.programs.map((program) => program.end("SIGKILL")));
		await engine.close();
		await world.close();
	}

	const programCount = world.agents.length + loads.programs.length;
	return { violations, checkCount: loads.all.length + measuredCount, skippedCount: programCount - measuredCount };
}

/** Reports the programs without a measurement. Only an agent that the faults restart may have none. */
function findUnmeasured(
	programs: readonly { readonly name: string }[],
	measured: readonly string[],
): readonly string[] {
	const accepted = new Set([...measured, ...killableAgents]);
	return programs.filter(({ name }) => !accepted.has(name)).map(({ name }) => `the growth of ${name} was not measured`);
}

/** Starts all agents, with the released version. */
async function startAgents(world: World, seed: number, note: (text: string) => void): Promise<void> {
	const previous = await previousBuild();
	for (const agent of world.agents) {
		agent.build = previous;
		agent.program.start();
	}
	await world.isWhole();
	note(`seed ${seed}: all agents answer, with the released version`);
}

/** Upgrades the agents from the released version, one at a time. */
async function upgrade(world: World, note: (text: string) => void): Promise<void> {
	for (const agent of world.agents.filter(({ build }) => build !== world.build("disco.js"))) {
		await agent.program.end("SIGTERM");
		agent.build = world.build("disco.js");
		agent.program.start();
		// Tokens exist only once all servers are upgraded, and until then an upgraded leader rejects other requests.
		await eventually("all servers follow a leader", async () => (await world.leader()) !== undefined, 120_000);
		note(`${agent.name} is upgraded`);
	}
	await world.isWhole();
}

async function disturb(
	world: World,
	engine: Engine,
	{ seed, untilMs, note }: { readonly seed: number; readonly untilMs: number; readonly note: (text: string) => void },
): Promise<void> {
	for (const fault of faults(fakeRandom(seed))) {
		if (performance.now() > untilMs) return;
		note(describeFault(fault));
		await injectFault(world, engine, fault);
		await world.isWhole();
		await new Promise((resolve) => setTimeout(resolve, calmMs));
	}
}

/** Waits until the load reports no problems, and returns those that remain after the timeout. */
async function remainingProblems(load: Load, say: (text: string) => void): Promise<readonly string[]> {
	let wrong: readonly string[] = [];
	const isRight = async () => {
		wrong = await load.wrong();
		return wrong.length === 0;
	};
	try {
		await eventually(load.name, isRight, convergenceTimeoutMs);
	} catch (error) {
		if (wrong.length === 0) wrong = [errorMessage((error as Error).cause ?? error)];
	}
	if (load.resultCount === 0) wrong = [...wrong, "no request succeeded, so nothing was checked"];
	say(`${load.name}: ${load}${wrong.length > 0 ? `; ${wrong.length} wrong` : ""}`);
	return wrong.map((each) => `${load.name}: ${each}`);
}
