import { groupBy } from "../../../lib/collections/group-by.ts";
import { listWithOthers } from "../../../lib/text/lists.ts";
import type { InstanceProbes } from "./instance-probes.ts";

/** Limits the instance names and the distinct failures in a message. */
const namesMax = 3;
const textsMax = 2;

interface InstanceWithProbes {
	readonly name: string;
	readonly probes: Pick<InstanceProbes, "last" | "failures" | "hasFailedTwice" | "isHanging" | "sinceMs">;
}

export interface FailingProbes {
	/** For example, `GET / returns 500 on shop-1 and shop-2`. */
	readonly text: string;
	readonly sinceMs: number;
}

/** The result of the probes for a whole route. */
export type ProbeFindings =
	/**
	 * `off` means `ROUTE_PROBE=false`. `unknown` means that no probe has been conclusive yet, or that no instance is
	 * left.
	 */
	| { readonly state: "off" | "unknown" }
	/** Two probes in a row have failed on every instance. `isHanging` means that they had to wait, too. */
	| ({ readonly state: "fails"; readonly isHanging: boolean } & FailingProbes)
	/**
	 * At least one instance responds. The state is `works` if any probe got a 2xx or 3xx response, and `responds`
	 * otherwise. `failing` describes the instances whose probes fail, but that still receive requests.
	 */
	| { readonly state: "works" | "responds"; readonly sinceMs: number; readonly failing: FailingProbes | undefined };

/** Combines the probe results of a route's instances into one result for the route. */
export function probeFindings<Instance extends InstanceWithProbes>(
	instances: readonly Instance[],
	isEjected: (instance: Instance) => boolean,
): ProbeFindings {
	const failing = instances.filter(({ probes }) => probes.hasFailedTwice);
	if (failing.length > 0 && failing.length === instances.length) {
		const sinceMs = Math.max(...failing.map(({ probes }) => probes.sinceMs));
		const isHanging = failing.some(({ probes }) => probes.isHanging);
		return { state: "fails", isHanging, text: describeFailures(failing).text, sinceMs };
	}

	const responding = instances.filter(({ probes }) => probes.last !== undefined && probes.failures === 0);
	if (responding.length === 0) return { state: "unknown" };

	const inUse = failing.filter((instance) => !isEjected(instance));
	return {
		state: responding.some(({ probes }) => probes.last?.State === "works") ? "works" : "responds",
		sinceMs: earliestMs(responding),
		failing: inUse.length === 0 ? undefined : describeFailures(inUse),
	};
}

function describeFailures(failing: readonly InstanceWithProbes[]): FailingProbes {
	const byText = [...groupBy(failing, ({ probes }) => probes.last?.Text ?? "")];
	const texts = byText.slice(0, textsMax).map(([text, instances]) => `${text} on ${listInstances(instances)}`);

	return { text: texts.join("; "), sinceMs: earliestMs(failing) };
}

function listInstances(instances: readonly InstanceWithProbes[]): string {
	return listWithOthers(instances.map(({ name }) => name).sort(), namesMax);
}

const earliestMs = (instances: readonly InstanceWithProbes[]) =>
	Math.min(...instances.map(({ probes }) => probes.sinceMs));
