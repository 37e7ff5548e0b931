import type { InstanceProbe } from "../../protocol/api/index.ts";
import type { Host } from "../adapters/hosts.ts";
import type { Context } from "../context.ts";
import type { Container } from "../plan/container.ts";
import { bestProbe, findProbeObstacle, type ProbeObstacle } from "../plan/probes.ts";
import type { Reading } from "../plan/readings.ts";
import type { Baseline } from "./baseline.ts";
import { type RouteMember, RouteMembers } from "./members.ts";
import { Prober } from "./prober.ts";

/**
 * A problem with a route: one of its instances responds worse than before the deployment, or it has no instances left.
 */
export interface RouteFinding extends ProbeObstacle {
	readonly route: string;
	/** Undefined if the route has no instances left. */
	readonly member: RouteMember | undefined;
	/** The member's container or, without a member, the containers that the route used to have. */
	readonly containers: readonly Container[];
	/** The HTTP status of the probe, if there was a response. */
	readonly status?: number | undefined;
}

export interface RouteResults {
	readonly findings: readonly RouteFinding[];
	/** The best result for each route that has an instance; undefined if the route is not probed. */
	readonly probes: ReadonlyMap<string, InstanceProbe | undefined>;
}

/**
 * Probes the containers that are serving now, and compares the results with the baseline, which is the state of the
 * routes before the deployment.
 */
export class RouteProbes {
	readonly #hosts: readonly Host[];
	readonly #baseline: Baseline;
	readonly #prober: Prober;

	constructor(hosts: readonly [Host, ...Host[]], baseline: Baseline, { clock }: Context) {
		this.#hosts = hosts;
		this.#baseline = baseline;
		this.#prober = new Prober(hosts[0].agent, clock);
	}

	async read(): Promise<RouteResults> {
		const members = await RouteMembers.read(this.#hosts);
		// Ignore the instances that are in standby (role `waits`).
		const isServing = (reading: Reading) =>
			members.find(reading) !== undefined && (reading.Role !== "waits" || reading.InRotation);
		const view = await this.#prober.read(members.services, isServing, (each) => !members.isCritical(each));
		if (!view.isComplete) {
			const containers = members.all.map(({ container }) => container);
			const unknown = {
				kind: "pending",
				text: view.reason,
				route: "the project",
				member: undefined,
				containers,
			} as const;
			return { findings: [unknown], probes: new Map() };
		}

		const findings: RouteFinding[] = [];
		const probes = new Map<string, InstanceProbe | undefined>();
		for (const rawReading of view.readings) {
			const member = members.find(rawReading) as RouteMember;
			const reading = members.applyHealthChecks(rawReading);
			const { route, Probe } = reading;
			probes.set(route, bestProbe([probes.get(route), Probe]));

			const finding = this.#compareWithBaseline(reading, member);
			if (finding !== undefined) findings.push(finding);
		}

		findings.push(...this.#findVanishedRoutes(probes));
		return { findings, probes };
	}

	/** Returns a finding if an instance's probe is still pending, or is worse than before the deployment. */
	#compareWithBaseline(reading: Reading, member: RouteMember): RouteFinding | undefined {
		const { route, Probe } = reading;
		const { container } = member;

		// An existing container is compared with its own baseline, because it may already have been the one bad replica.
		const before = this.#baseline.routes.get(route);
		const previousProbe = before?.probes.has(container.Id) ? before.probes.get(container.Id) : before?.probe;
		const obstacle = findProbeObstacle(reading, previousProbe);
		if (obstacle === undefined) return undefined;

		// An instance that was already failing is not this deployment's fault, so it is reported only while its probe is
		// pending.
		const hadWorked = previousProbe !== undefined && previousProbe.State !== "fails";
		if (!hadWorked && obstacle.kind !== "pending") return undefined;
		return { ...obstacle, route, member, containers: [container], status: Probe?.Status };
	}

	/** Returns a finding for each route of the baseline that has disappeared. */
	#findVanishedRoutes(probes: RouteResults["probes"]): readonly RouteFinding[] {
		const findings: RouteFinding[] = [];
		for (const [route, { containers }] of this.#baseline.routes) {
			if (!probes.has(route))
				findings.push({ kind: "silent", text: "it has no instances", route, member: undefined, containers });
		}
		return findings;
	}
}
