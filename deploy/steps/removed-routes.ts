import type { Host } from "../adapters/hosts.ts";
import { type Context, pollTicks } from "../context.ts";
import { type Container, isAmong } from "../plan/container.ts";
import { isSameRoute, type RouteStatus, type StatusRoute, unknownStatus } from "../plan/route-status.ts";
import { readBalancers } from "./balancers.ts";
import { RouteMembers } from "./members.ts";
import { readStatus, statusLagMs, statusPollMs } from "./status.ts";

type Hosts = readonly [Host, ...Host[]];

/**
 * Finds the routes that a deployment removes on purpose. The balancers cannot distinguish them from routes whose
 * containers have crashed, and would report them as down for ten minutes.
 */
export class RemovedRoutes {
	readonly #hosts: Hosts;
	readonly #obsolete: readonly Container[];
	/** The status before the deployment. */
	readonly #before: RouteStatus;
	#dropped: readonly StatusRoute[] = [];

	constructor(hosts: Hosts, obsolete: readonly Container[], before: RouteStatus = unknownStatus) {
		this.#hosts = hosts;
		this.#obsolete = obsolete;
		this.#before = before;
	}

	/**
	 * Returns the addresses that only obsolete containers had, and that no remaining container has. Call it while all new
	 * containers are known to serve, so that a later crash does not look like a removal.
	 */
	async findDropped(previous: RouteMembers): Promise<readonly string[]> {
		const isObsolete = (members: RouteMembers, instance: StatusRoute["Instances"][number]) => {
			const member = members.find(instance);
			return member !== undefined && isAmong(this.#obsolete, member.container);
		};
		const replaced = this.#before.routes.filter(
			({ Instances }) => Instances.length > 0 && Instances.every((each) => isObsolete(previous, each)),
		);
		if (replaced.length === 0) return [];

		const members = await RouteMembers.read(this.#hosts);
		const view = await readBalancers(this.#hosts[0].agent, members.services);
		if (!view.isComplete) return [];

		// Redirects have no readings, so they seem dropped. That has an effect only if they also lose their instances.
		const kept = view.readings.filter((each) => !isObsolete(members, each)).map(({ route }) => route);
		this.#dropped = replaced.filter(({ Address }) => !kept.includes(Address));
		return this.#dropped.map(({ Address }) => Address);
	}

	/** Removes the routes that a completed deployment has dropped. */
	async forgetDropped(context: Context): Promise<void> {
		if (this.#dropped.length === 0) return;
		await this.#forget((route) => this.#dropped.some((each) => isSameRoute(each, route)), context);
	}

	/** Removes the routes of these services that only a version had that is now rolled back. */
	async forgetAdded(services: readonly string[], context: Context): Promise<void> {
		if (!this.#before.isKnown) return;

		const isNew = (route: StatusRoute) => !this.#before.routes.some(({ Address }) => Address === route.Address);
		await this.#forget((route) => services.includes(route.Service) && isNew(route), context);
	}

	/** Removes each selected route once it has lost its instances, and waits until the status shows that. */
	async #forget(isSelected: (route: StatusRoute) => boolean, context: Context): Promise<void> {
		const [host] = this.#hosts;
		const members = await RouteMembers.read(this.#hosts);
		const isInUse = ({ Instances, Cause }: StatusRoute) =>
			Cause !== "updating" && Instances.some((each) => members.find(each));

		for await (const elapsedMs of pollTicks(context, statusPollMs)) {
			const status = await readStatus(host, context);
			const left = status?.routes.filter((route) => isSelected(route) && !isInUse(route)) ?? [];
			if (left.length === 0 || elapsedMs > statusLagMs) return;

			for (const route of left) if (route.Total === 0) await host.agent.forgetRoute(route);
		}
	}
}
