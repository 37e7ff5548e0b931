/**
 * Docker runs a container's first health check only after its interval, which is 30 seconds by default. To avoid that
 * delay, a deployment runs the health command itself, and lets the balancers use the container as soon as it passes.
 */
import { atNode } from "../../protocol/catalog/instance-name.ts";
import type { Host } from "../adapters/hosts.ts";
import { pollTicks } from "../context.ts";
import { type Container, instancesOf, isStarting, listNames } from "../plan/container.ts";
import { healthCommand, RepeatedCommand } from "./commands.ts";
import type { Run } from "./run-context.ts";
import { journalNames, type NamedHost } from "./target.ts";

/** How long to wait for the registrator to forward Docker's result to the agent. It normally takes much less time. */
const registrationMs = 10_000;

/** Runs a container's health command, and notifies the balancers when it passes. */
export class EarlyHealthCheck {
	readonly #command: RepeatedCommand | undefined;
	readonly #journalName: string;
	readonly #run: Run;

	constructor(place: NamedHost, container: Container, run: Run) {
		const command = healthCommand(container);
		this.#command = command && new RepeatedCommand(place.host.engine, container, command, run.clock);
		this.#journalName = journalNames(place, [container]).join();
		this.#run = run;
	}

	async hasPassed(): Promise<boolean> {
		if (!(await this.#command?.hasSucceeded())) return false;

		const { journal } = this.#run;
		if (journal.healthy.has(this.#journalName)) return true;

		journal.healthy.add(this.#journalName);
		await journal.save();
		return true;
	}
}

/**
 * Waits until Docker itself reports a result for the containers that passed early, and the agent has that result. DNS
 * and templates rely only on Docker's result, and so do the balancers after the deployment. `onPoll` is called
 * repeatedly during the wait.
 */
export async function awaitDockerHealth(hosts: readonly Host[], run: Run, onPoll: () => Promise<void>): Promise<void> {
	for (const host of hosts) {
		const hasPassedEarly = ({ Name }: Container) => run.journal.healthy.has(atNode(Name, host.node));
		if (![...run.journal.healthy].some((name) => name.endsWith(`@${host.node}`))) continue;

		let lastSeenStartingMs = 0;
		for await (const elapsedMs of pollTicks(run, 500)) {
			const containers = (await host.containers()).filter(hasPassedEarly);
			const starting = containers.filter(isStarting);
			if (starting.length > 0) lastSeenStartingMs = elapsedMs;
			if (starting.length > 0 && elapsedMs === 0)
				run.output.showWaiting(`awaiting Docker's check of ${listNames(starting)}`);

			const isRegistered = !instancesOf(containers, await host.agent.instances()).some((each) => each.isStarting);
			if (starting.length === 0 && (isRegistered || elapsedMs - lastSeenStartingMs > registrationMs)) break;
			await onPoll();
		}
	}
}
