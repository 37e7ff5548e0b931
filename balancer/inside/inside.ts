import type { Activity } from "../../lib/env/index.ts";
import { closedRoutes } from "../routes/other-projects.ts";
import type { RouteTable } from "../routes/types.ts";
import { FreePorts, type RunningProxy } from "../sources/free-ports.ts";
import type { LocalView } from "../sources/local-containers.ts";
import { type CallerAccess, computeAccess } from "./callers.ts";

/** How often the ports are tested again. */
const portCheckMs = 2_000;
const portsMax = 1_000;

/** The state of the internal names that this machine serves. */
export interface InternalNamesState {
	readonly access: CallerAccess;
	/** The IP address at which containers reach this machine; empty if it is unknown. */
	readonly gateway: string;
	/** The TCP ports to open at the gateway. */
	readonly ports: readonly number[];
	/** By route key: the reason why containers on this machine cannot call the route. */
	readonly problems: ReadonlyMap<string, string>;
	/** Whether some ports still have to be tested before they can be opened. */
	readonly isPending: boolean;
}

/**
 * Makes the routes that are restricted with `ROUTE_CALLERS` available to the containers on this machine, and finds out
 * which of their TCP ports HAProxy can open (docs/reference/networking.md).
 */
export class InternalNames {
	readonly #ports: FreePorts;
	#listeners: Parameters<FreePorts["check"]>[0] = [];
	#wake = new AbortController();

	constructor(proxy: RunningProxy) {
		this.#ports = new FreePorts(proxy);
	}

	/**
	 * Tests whether the required TCP ports are free, and calls `onChange` when a result changes. Resolves after the
	 * signal has been aborted.
	 */
	async run(activity: Activity, signal: AbortSignal, onChange: () => void): Promise<void> {
		signal.addEventListener("abort", () => this.#wake.abort());
		while (!signal.aborted) {
			this.#wake = new AbortController();
			if (await this.#ports.check(this.#listeners)) onChange();

			const hasBlockedPorts = this.#ports.free.length < this.#listeners.length;
			await activity.pause(portCheckMs, this.#wake.signal, { hasWork: hasBlockedPorts });
		}
	}

	/**
	 * Computes the state for a route table, and schedules a test of any new ports. Returns undefined if no route is
	 * restricted to certain callers. `reservedPort` is the port for HTTP, while that is not open yet.
	 */
	computeState(table: RouteTable, local: LocalView | undefined, reservedPort?: number): InternalNamesState | undefined {
		// A route's scope is the Compose project in which its name is valid. Only routes with `ROUTE_CALLERS` have one.
		const scopedRoutes = [...table.routes.values()].filter(({ address }) => address.scope !== undefined);
		const { gateway = "", callers = [] } = local ?? {};

		const tcpRoutes = scopedRoutes.filter(({ address }) => address.scheme === "tcp");
		const tcpPorts = [...new Set(tcpRoutes.map(({ address }) => address.port))].sort((a, b) => a - b);
		const requiredPorts = new Set(gateway === "" ? [] : tcpPorts.slice(0, portsMax));
		if (reservedPort !== undefined) requiredPorts.delete(reservedPort);
		this.#listeners = [...requiredPorts].map((port) => ({ frontend: `inside_${port}`, host: gateway, port }));
		const closed = local === undefined ? [] : closedRoutes(table);
		if (scopedRoutes.length === 0 && closed.length === 0) return undefined;

		const ports = this.#ports.free
			.filter(({ host, port }) => host === gateway && requiredPorts.has(port))
			.map(({ port }) => port);
		const isPending = this.#hasUntestedPorts(ports.length);
		if (isPending) this.#wake.abort();

		const access = computeAccess(scopedRoutes, callers, closed);
		const problems = new Map(access.conflicts);
		const skipReason = gateway === "" ? "docker0 has no address; set DISCO_GATEWAY" : `the limit is ${portsMax} ports`;

		for (const { key, address } of tcpRoutes) {
			const problem = requiredPorts.has(address.port) ? this.#ports.getProblem(`inside_${address.port}`) : skipReason;
			const reason = address.port === reservedPort ? "the routes for HTTP use it" : problem;
			if (reason !== undefined) problems.set(key, `its port cannot be opened: ${reason}`);
		}

		if (local === undefined)
			for (const { key } of scopedRoutes)
				problems.set(key, "this balancer cannot identify callers; ROUTE_CALLERS requires disco-edge");

		return { access, gateway, ports, problems, isPending };
	}

	/** A port that is neither free nor known to have a problem has not been tested yet. */
	#hasUntestedPorts(freePortCount: number): boolean {
		const listenersWithoutProblem = this.#listeners.filter(({ frontend }) => !this.#ports.getProblem(frontend));
		return freePortCount < listenersWithoutProblem.length;
	}
}
