/** Saves what a newer version has written, before an older one can damage it. */
import type { Host } from "../adapters/hosts.ts";
import type { CopyResult } from "../adapters/write-copy.ts";
import type { Context } from "../context.ts";
import { formatSeconds } from "../output.ts";
import { type Container, isUnstarted } from "../plan/container.ts";
import { findNewerSinceMs } from "../plan/going-back.ts";
import { listWritableSources } from "../plan/mounts.ts";
import { type Release, releasesMax } from "../plan/releases.ts";
import type { Run } from "./run-context.ts";
import type { Target } from "./target.ts";

export interface Copies {
	/** The names of the volumes, for messages. */
	readonly volumes: readonly string[];
	/** Why some files were not copied. */
	readonly failure?: string;
}

/** Returns the plan with `newerSinceMs` in each target that goes back to an earlier release's image. */
export function markGoingBack<Plan extends { readonly targets: readonly Target[] }>(
	plan: Plan,
	releases: readonly Release[],
): Plan {
	const targets = plan.targets.map((target) => ({ ...target, newerSinceMs: findNewerSinceMs(target, releases) }));
	return { ...plan, targets };
}

/** Copies the files that have changed since `sinceMs`. Containers with the same mounts share one copy. */
export async function copyWrites(
	{ host, onHost }: Target,
	containers: readonly Container[],
	sinceMs: number,
	{ project, journal, output, clock, conversionMs }: Run,
): Promise<Copies> {
	const started = containers.filter((each) => !isUnstarted(each) && listWritableSources(each).length > 0);
	const byMounts = new Map(started.map((each) => [JSON.stringify(listWritableSources(each)), each]));
	const volumes: string[] = [];

	for (const container of byMounts.values()) {
		if (host.disco === undefined) return { volumes, failure: "a copy needs disco-edge or disco-all" };

		const [startMs, time] = [clock.monotonicMs(), journal.timestamp()];
		const volume = `disco-copy_${container.Name}_${time.replaceAll(/[-:]/g, "")}`;
		output.showWaiting(`copying what ${container.Name} has written`);

		const copy = { image: host.disco.Image, sinceMs, limitMs: conversionMs, volume, project, time };
		const result = await host.engine.copyWrites(container, copy);
		if (result === "unwritten") continue;
		if (result !== "copied") return { volumes, failure: explainFailure(result, conversionMs) };

		volumes.push(volume + onHost);
		const duration = formatSeconds(clock.monotonicMs() - startMs);
		output.line(`  copied what ${container.Name} has written into the volume ${volume}${onHost} in ${duration}`);
	}
	return { volumes };
}

function explainFailure(result: CopyResult, limitMs: number): string {
	if (result === "no room") return "the disk of Docker's volumes has no room for them";
	return `the copy has failed, or has taken more than ${formatSeconds(limitMs)} (-timeout)`;
}

/** Removes the copies whose release has left the history. That is the release that served when they were made. */
export async function pruneCopies(host: Host, project: string, releases: readonly Release[], { output }: Context) {
	const own = releases.filter(({ Images }) => Object.keys(Images).some((key) => key.endsWith(`@${host.node}`)));
	if (own.length < releasesMax) return;

	for (const { volume, time } of await host.engine.listCopies(project)) {
		const hasExpired = own.every(({ Time }) => Date.parse(Time) > Date.parse(time));
		if (hasExpired && (await host.engine.removeCopy(volume)))
			output.line(`Removed the volume ${volume} on ${host.node}, together with its release.`);
	}
}
