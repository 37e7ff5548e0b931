/** Decides how a deployment has ended, and writes the last line of its output. Does no I/O. */
import type { DeploymentResult } from "../../../../lib/catalog/deployments.ts";

const outagesMax = 3;
const unfinishedAdvice = "The deployment is unfinished. Fix the cause, and run disco deploy again.";

/** A route that is failing for its visitors. */
export interface Outage {
	readonly route: string;
	readonly reason: string;
}

/** A service that a failed deployment has not returned to its previous version. */
export interface UnfinishedService {
	readonly name: string;
	/** Whether it is the service that has failed, and a previous version exists. */
	readonly isFailedVersion: boolean;
	/** What brings the previous version back: its `image`, its `settings`, or nothing, because none was running. */
	readonly wayBack: "image" | "settings" | "none";
}

/** The facts at the end of a deployment. */
export interface Ending {
	/**
	 * - `completed`: all steps have run.
	 * - `reverted`: a step has failed, and the deployment was rolled back as far as that is safe.
	 * - `paused`: a step has failed, and `failure_action` forbids a rollback.
	 * - `halted`: a step has failed, and any more changes would be unsafe.
	 */
	readonly course: "completed" | "reverted" | "paused" | "halted";
	readonly duration: string;
	/** The failure that `failure_action: continue` has tolerated. */
	readonly toleratedFailure: string | undefined;
	/** Undefined if the state of the routes is unknown. */
	readonly outages: readonly Outage[] | undefined;
	/** Whether all these outages began before the deployment. */
	readonly wasDownBefore: boolean;
	/** Describes the version that a complete rollback has restored; undefined if no service was touched. */
	readonly restored: string | undefined;
	readonly unfinished: readonly UnfinishedService[];
	/** The options that select the same project and hosts, for use in suggested commands. */
	readonly selectionFlags: string;
}

export interface Outcome {
	readonly outcome: DeploymentResult["Outcome"];
	readonly text: string;
}

export function decideOutcome(ending: Ending): Outcome {
	const { course, outages, toleratedFailure, unfinished, restored } = ending;
	const failed = (text: string) => ({ outcome: "failed", text }) as const;

	if (course === "halted") return failed(unfinishedAdvice);
	if (outages === undefined) return failed(`${unfinishedAdvice} The state of the routes is unknown.`);

	if (course === "completed") {
		if (toleratedFailure !== undefined)
			return failed(`Deployed, although ${toleratedFailure}. ${describeOutages(outages)}`.trim());
		if (outages.length === 0) return { outcome: "deployed", text: `Deployed in ${ending.duration}.` };
		return failed(
			`Deployed, but ${describeOutages(outages)} Fix the cause, or specify a working path with ROUTE_PROBE.`,
		);
	}
	if (outages.length > 0) return failed(`${describeOutages(outages)} ${advise(ending)}`);

	const pauseNote = course === "paused" ? "Paused because failure_action is set to pause. " : "";
	const stillDeployed = unfinished.find(({ isFailedVersion }) => isFailedVersion);
	if (stillDeployed !== undefined)
		return failed(`${pauseNote}The failed version of ${stillDeployed.name} is still deployed. ${advise(ending)}`);

	if (course === "paused") return failed(`${pauseNote}${unfinishedAdvice}`);
	if (restored === undefined) return failed("Failed before any service was replaced.");
	return unfinished.length > 0 ? failed(unfinishedAdvice) : { outcome: "rolled-back", text: restored };
}

/** Suggests the command that brings back a working version. */
function advise({ unfinished, wasDownBefore, selectionFlags }: Ending): string {
	const formatCommand = (name: string, ...words: readonly string[]) =>
		["disco", name, selectionFlags, ...words].filter(Boolean).join(" ");

	const upgraded = [...new Set(unfinished.flatMap(({ name, wayBack }) => (wayBack === "image" ? name : [])))];
	if (upgraded.length > 0) return `To run the previous image again: ${formatCommand("rollback", ...upgraded)}`;
	if (unfinished.some(({ wayBack }) => wayBack === "settings"))
		return `To return to the previous version, restore the previous Compose file, and run: ${formatCommand("deploy")}`;
	if (unfinished.length > 0) return `No working version exists. Fix the cause, and run: ${formatCommand("deploy")}`;

	const reason = wasDownBefore
		? "The outage began before this deployment."
		: "The previous version is running, but its data may have changed.";
	return `${reason} Fix the cause, and run: ${formatCommand("deploy")}`;
}

export function describeOutages(outages: readonly Outage[]): string {
	const texts = outages.slice(0, outagesMax).map(({ route, reason }) => `${route} is down: ${reason}.`);

	const omitted = outages.length - outagesMax;
	if (omitted > 0) texts.push(`${omitted} more ${omitted === 1 ? "route is" : "routes are"} down.`);
	return texts.join(" ");
}
