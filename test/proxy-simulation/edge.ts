import { Fence } from "../../images/haproxy/fence.ts";
import { HaproxyProcesses, haproxySocket } from "../../images/haproxy/processes.ts";
import type { ContainerService } from "../../lib/catalog/container-instances.ts";
import { errorMessage } from "../../lib/errors.ts";
import { Balancer, type Stored } from "./balancer.ts";
import { faultyClient } from "./faulty-client.ts";
import type { World } from "./world.ts";

/**
 * Models PID 1 with the real `HaproxyProcesses` and `Fence`, calling them in the same order as images/edge-balancer.ts.
 */
export class Edge {
	readonly haproxies: HaproxyProcesses;
	readonly stored: Stored = { table: undefined, certificates: new Map(), claims: new Map() };
	readonly #world: World;
	readonly #fence: Fence;
	#services: readonly ContainerService[] = [];
	#isStopping = false;
	#kill: (reason: string) => void = () => {};
	/** The running balancer, and whether it controls HAProxy. */
	balancer: Balancer | undefined;
	isAttached = false;

	constructor(world: World) {
		const { clock, host } = world;
		const client = faultyClient(world, "process 1", clock);
		const log = (line: string) => world.trace?.(`process 1 logs: ${line}`);

		this.#world = world;
		this.haproxies = new HaproxyProcesses("/retired", { client, system: host, log });
		this.#fence = new Fence({
			...{ clock, log, isCluster: false },
			sendCommand: (command, timeoutMs) => client.ask({ path: haproxySocket }, command, timeoutMs),
			stopServing: () => this.haproxies.stopListening(),
		});
	}

	/** Runs one balancer after the other. Resolves after `stop`, when the container may exit. */
	async run(): Promise<void> {
		while (!this.#isStopping) {
			await this.#runBalancer();
			if (!this.#isStopping) await this.#world.sleep(500, 4_000);
		}
		this.#fence.close();
		await this.haproxies.drain();
	}

	stop(): void {
		this.#isStopping = true;
		this.kill("stopped");
	}

	kill(reason: string): void {
		this.#kill(reason);
	}

	containersChanged(services: readonly ContainerService[]): void {
		this.#services = services;
		this.#fence.containersChanged(services);
		this.#feed();
	}

	#feed(): void {
		const { balancer } = this;
		balancer?.clock.after(this.#world.between(0, this.#world.latencyMs), () => {
			balancer.inputChanged(this.#services);
			this.#fence.balancerConfirmed();
		});
	}

	async #runBalancer(): Promise<void> {
		const world = this.#world;
		const balancer = new Balancer(world, this.stored);
		let starting: Promise<void> | undefined;
		let isStarted = false;

		await new Promise<void>((onExit) => {
			const kill = (reason: string) => {
				if (this.balancer !== balancer) return;
				world.trace?.(`EVENT the balancer exits: ${reason}`);
				balancer.hang(Infinity);
				this.balancer = undefined;
				this.isAttached = false;
				onExit();
			};

			const rendered = async () => {
				starting = this.#startHaproxy(balancer, kill).catch((error: unknown) => kill(errorMessage(error)));
				await starting;
				await new Promise<void>((resolve) => balancer.clock.after(0, resolve));
				isStarted = true;
				return undefined;
			};

			this.#kill = kill;
			this.balancer = balancer;
			balancer.run({ started: () => isStarted, rendered });
			this.#feed();
		});

		await starting;
		this.#fence.balancerExited();
		await this.haproxies.retire();
	}

	async #startHaproxy(balancer: Balancer, kill: (reason: string) => void): Promise<void> {
		const exited = await this.haproxies.start({ argv: ["haproxy"], env: {} }, true);
		exited.addEventListener("abort", () => kill(exited.reason));

		await this.haproxies.stopListening();
		this.#fence.balancerAttached(() => kill("it has stopped responding"));
		this.isAttached = this.balancer === balancer;
	}
}
