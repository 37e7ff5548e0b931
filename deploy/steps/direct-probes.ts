/** Compares a container without a route with the previous version, by probes that the host's agent sends itself. */
import type { InstanceProbe } from "../../protocol/api/index.ts";
import { formatSeconds } from "../output.ts";
import type { Instance } from "../plan/container.ts";
import { bestProbe, findProbeObstacle, worseMsMax } from "../plan/probes.ts";
import type { Obstacle } from "./readiness.ts";
import type { Target } from "./target.ts";

/** Returns the best probe of the previous version, or undefined if it has not responded in HTTP. */
export function findEarlierProbe({ called }: Target, service?: string): InstanceProbe | undefined {
	return bestProbe(called.filter((each) => each.service === (service ?? each.service)).map(({ probe }) => probe));
}

/** Returns why the container with these instances must not get requests. */
export async function findDirectObstacle(
	target: Target,
	instances: readonly Instance[],
	limitMs: number,
): Promise<Obstacle | undefined> {
	if (instances.length === 0) {
		const detail = "Check its labels. To take it out of the catalog on purpose, run docker compose up -d.";
		return { text: `is not in the catalog after ${formatSeconds(limitMs)}`, detail };
	}

	const probed = instances.filter(({ service }) => findEarlierProbe(target, service) !== undefined);
	const probes = probed.length === 0 ? {} : await target.host.agent.probe(probed.map(({ id }) => id));

	for (const { id, service } of probed) {
		const Probe = probes[id] ?? { State: "pending", Text: "it has left the catalog" };
		const obstacle = findProbeObstacle({ Probe }, findEarlierProbe(target, service));
		if (obstacle === undefined) continue;

		const text = `fails its probe for ${service}: ${obstacle.text}`;
		if (obstacle.kind !== "worse") return { text };
		return { text: `${text}; if that is intended, deploy it once with failure_action: continue`, limitMs: worseMsMax };
	}
	return undefined;
}
