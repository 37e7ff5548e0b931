import type { Host } from "../adapters/hosts.ts";
import { type Container, type Instance, instancesOf, isRunning } from "../plan/container.ts";
import type { Reading } from "../plan/readings.ts";
import type { NamedHost } from "./target.ts";

/** An instance with a route, and the running container that it belongs to. */
export interface RouteMember extends NamedHost {
	readonly container: Container;
	readonly instance: Instance;
}

/** A snapshot of the project's routed instances on all of its hosts. */
export class RouteMembers {
	readonly all: readonly RouteMember[];
	/** Their service names in the catalog. */
	readonly services: readonly string[];

	constructor(all: readonly RouteMember[]) {
		this.all = all;
		this.services = [...new Set(all.map(({ instance }) => instance.service))];
	}

	static async read(hosts: readonly Host[]): Promise<RouteMembers> {
		const membersPerHost = hosts.map(async (host) => {
			const [containers, instances] = await Promise.all([host.containers(), host.agent.instances()]);
			const onHost = hosts.length === 1 ? "" : ` on ${host.node}`;

			const routed = instances.filter(({ hasRoute }) => hasRoute);
			return containers
				.filter(isRunning)
				.flatMap((container) =>
					instancesOf([container], routed).map((instance) => ({ host, onHost, container, instance })),
				);
		});
		return new RouteMembers((await Promise.all(membersPerHost)).flat());
	}

	/**
	 * Returns whether a health check keeps the instance out of service, so that the balancer neither probes it nor sends
	 * it requests.
	 */
	isCritical(reading: Reading): boolean {
		const { failingCheck, isStarting } = this.find(reading)?.instance ?? {};
		// An instance whose Docker check is still starting is not critical if the balancer uses or probes it anyway.
		const isUsable = reading.InRotation || reading.StandsBy === true || reading.Probe?.State !== "pending";
		return failingCheck !== undefined || (isStarting === true && !isUsable);
	}

	/**
	 * Returns the reading, with its probe marked as failed if the instance is critical. The real probe of such an
	 * instance would stay pending forever.
	 */
	applyHealthChecks(reading: Reading): Reading {
		return this.isCritical(reading)
			? { ...reading, Probe: { State: "fails", Text: "its health checks are not passing" } }
			: reading;
	}

	find({ Node, ID }: Pick<Reading, "Node" | "ID">): RouteMember | undefined {
		return this.all.find(({ host, instance }) => host.node === Node && instance.id === ID);
	}
}
