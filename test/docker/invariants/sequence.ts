import fc from "fast-check";
import { expect } from "vitest";
import { waitForLog } from "../edge-upgrade.ts";
import { type Event, edgeEvents } from "./events.ts";
import type { Model, Replica } from "./model.ts";
import { image, type System } from "./system.ts";

/**
 * Starts a public site with two replicas, a protected one with two, and one with a single replica and a health check.
 */
export async function startSites(system: System): Promise<void> {
	for (const [at, site] of ["shop", "shop", "admin", "admin", "blog"].entries()) {
		await system.addSite({ site, machine: at % system.edges.length, isProtected: site === "admin" });
	}
	// The first route opens the ports.
	for (const { machine } of system.edges) await waitForLog(machine, "disco", "serving HTTP");
	await system.settled();
	await system.judge();
}

/** Runs an event while visitors check the first three invariants, and waits for the fourth. */
export async function observe(system: System, title: string, event: () => Promise<void>): Promise<void> {
	console.info(new Date().toISOString(), title);
	system.event = title;
	await system.oracle.during(async () => {
		await event();
		await system.settled();
	});
	await system.judge();
}

/** Kills the balancer and the agent on each machine, which a short random sequence may miss. */
export async function killEachProcess(system: System): Promise<void> {
	for (const machine of system.edges.keys()) {
		const replica = system.model.replicas.find((each) => each.machine === machine) as Replica;
		for (const name of ["killed balancer", "killed agent"] as const)
			await observe(system, `${name} on machine ${machine}`, () => edgeEvents[name](system, replica));
	}
}

/** Restarts Docker under a public site, which a short random sequence may miss. */
export async function restartDocker(system: System): Promise<void> {
	for (const name of ["lost address after Docker restarts", "Docker restarts with a restart policy"] as const)
		await observe(system, name, () => edgeEvents[name](system, system.model.of("shop")[0] as Replica));
}

/**
 * Runs a random sequence of events. A run is too slow for automatic shrinking, so use `DISCO_EVENT_NAMES` to narrow it
 * down.
 */
export async function runSequence(
	system: System,
	events: readonly (readonly [name: string, event: Event])[],
	{ seed, length }: Record<"seed" | "length", number>,
): Promise<void> {
	const chosen = events.filter(([name]) => new RegExp(process.env["DISCO_EVENT_NAMES"] ?? "").test(name));
	const choices = fc.tuple(fc.constantFrom(...chosen), fc.nat(), fc.nat(system.edges.length - 1));
	const parameters = { seed: Number(process.env["PROPERTY_SEED"] ?? seed), numRuns: length, unbiased: true };

	const commands = fc.sample(choices, parameters).map(
		([[name, event], choice, machine], at): fc.AsyncCommand<Model, System> => ({
			check: (model) => model.replicas.length > 0,
			async run(model) {
				const sorted = model.replicas.toSorted((a, b) => a.name.localeCompare(b.name));
				const replica = sorted[choice % sorted.length] as Replica;
				await observe(system, `${at + 1} ${name} (${replica.name})`, () => event(system, replica, machine));
				await system.oracle.returnToKeptConnections(at);
				await system.judge();
				// Later events would only repeat the failure. An earlier release is expected to have several.
				if (image === "disco-edge" && !process.env["DISCO_KEEP_GOING"]) expect([...system.violations]).toEqual([]);
			},
		}),
	);
	await fc.asyncModelRun(() => ({ model: system.model, real: system }), commands);

	console.info(`${length} events, ${system.oracle.count} requests\n${system.excuses}`);
	expect([...system.violations]).toEqual([]);
}

/** Asserts that a fresh start puts each HAProxy in the same state that the events left it in. */
export async function expectStateOfFreshStart(system: System): Promise<void> {
	const states = await Promise.all(system.edges.map((edge) => edge.loadedState()));

	for (const [at, edge] of system.edges.entries()) {
		expect(states[at]).not.toEqual([]);
		await edge.restarting(() => edge.machine.docker("restart", "-t", "0", "disco"));
		await expect.poll(() => edge.loadedState(), { timeout: 60_000 }).toEqual(states[at]);
	}
}
