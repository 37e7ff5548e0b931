import type { InstanceProbe } from "../../../../lib/api/index.ts";
import type { Host } from "../adapters/hosts.ts";
import type { Context } from "../context.ts";
import type { Container } from "../plan/container.ts";
import { bestProbe, findProbeObstacle, type ProbeObstacle } from "../plan/probes.ts";
import { type Baseline, withFailingCheck } from "./baseline.ts";
import { type Member, Members } from "./members.ts";
import { Prober } from "./prober.ts";

/** An instance of a route that responds worse than before the deployment. */
export interface Finding extends ProbeObstacle {
	readonly route: string;
	/** Undefined if the route has no instance any more. */
	readonly member: Member | undefined;
	/** The member's container, or those that the route had. */
	readonly containers: readonly Container[];
	readonly status?: number | undefined;
}

export interface RouteResults {
	readonly findings: readonly Finding[];
	/** The best result of each route that has an instance; undefined if none is probed. */
	readonly probes: ReadonlyMap<string, InstanceProbe | undefined>;
}

/** Compares probes of the containers that serve now with the baseline. */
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
		const members = await Members.read(this.#hosts);
		const { readings } = await this.#prober.read(members.services, (reading) => {
			const instance = members.find(reading)?.instance;
			return instance !== undefined && (reading.Role !== "waits" || reading.InRotation);
		});

		const findings: Finding[] = [];
		const probes = new Map<string, InstanceProbe | undefined>();
		for (const given of readings) {
			const member = members.find(given) as Member;
			const reading = withFailingCheck(given, member);
			const { route, Probe } = reading;
			probes.set(route, bestProbe([probes.get(route), Probe]));

			// A container that was there before is compared with itself, because it may have been the bad one of three.
			const before = this.#baseline.routes.get(route);
			const own = before?.probes.has(member.container.Id) ? before.probes.get(member.container.Id) : before?.probe;
			const obstacle = findProbeObstacle(reading, own);

			const hadWorked = own !== undefined && own.State !== "fails";
			if (obstacle !== undefined && (hadWorked || obstacle.kind === "pending"))
				findings.push({ ...obstacle, route, member, containers: [member.container], status: Probe?.Status });
		}

		for (const [route, { containers }] of this.#baseline.routes) {
			if (!probes.has(route))
				findings.push({ kind: "silent", text: "it has no instance", route, member: undefined, containers });
		}
		return { findings, probes };
	}
}
