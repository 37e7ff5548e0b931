import { clusterFile } from "../../edge/agent.ts";
import type { ContainerService } from "../../protocol/catalog/container-instances.ts";
import type { Balancer, Stored } from "./balancer.ts";
import type { BalancerProcess } from "./children.ts";
import { EdgeRun } from "./edge-run.ts";
import { UnixSockets } from "./model/unix-sockets.ts";
import { Volume } from "./model/volume.ts";
import type { World } from "./world.ts";

/** The containers of disco-edge on one machine, and the volume that they share. */
export class Edge {
	readonly volume = new Volume();
	readonly sockets = new UnixSockets();
	readonly stored: Stored = { table: undefined, certificates: new Map(), claims: new Map() };
	readonly #world: World;
	readonly #runs: EdgeRun[] = [];
	/** The services of the containers that Docker has reported. */
	services: readonly ContainerService[] = [];

	constructor(world: World) {
		this.#world = world;
		for (const name of ["balancer.token", "routes.key"]) this.volume.create(clusterFile(name));
	}

	/** Like `docker run`, or like `docker start` if the ID has been used before. */
	start(id: string): EdgeRun {
		this.#world.trace?.(`EVENT docker start ${id}`);
		const run = new EdgeRun(this.#world, this, id);
		this.#runs.push(run);
		return run;
	}

	get running(): readonly EdgeRun[] {
		return this.#runs.filter(({ exitCode }) => exitCode === undefined);
	}

	/** The running balancer, in whichever container. */
	get balancer(): Balancer | undefined {
		return this.#balancerProcess?.balancer;
	}

	/** Whether a balancer controls HAProxy. */
	get isAttached(): boolean {
		return this.#balancerProcess?.isAttached === true;
	}

	get #balancerProcess(): BalancerProcess | undefined {
		return this.#runs.find(({ balancer }) => balancer?.connected)?.balancer;
	}

	crashBalancer(): void {
		this.#balancerProcess?.kill("SIGKILL");
	}

	containersChanged(services: readonly ContainerService[]): void {
		this.services = services;
		for (const { registrator } of this.running) registrator?.containers.update({ node: "node", services });
	}
}
