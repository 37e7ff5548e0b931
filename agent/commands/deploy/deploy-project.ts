import { DiscoError } from "../../../lib/errors.ts";
import { executePlan } from "./execute-plan.ts";
import type { Report } from "./output.ts";
import { serviceName } from "./plan/container.ts";
import { isReplacement } from "./plan/plan.ts";
import { onAllHosts, type Session } from "./session.ts";
import { fetchImages } from "./steps/images.ts";
import { Releases } from "./steps/releases.ts";
import type { Plan } from "./steps/sequence.ts";
import { planProject, settleRecreations } from "./steps/survey.ts";

/** Brings the project's containers in line with its Compose file. */
export async function deployProject(session: Session): Promise<Report> {
	const { project, hosts, journal, choices, output } = session;
	const releases = await Releases.read(project, hosts, journal);

	const elsewhere = releases.findElsewhere();
	if (elsewhere.length > 0)
		output.warn(
			`the last release also ran as ${elsewhere.join(", ")}; a host that is missing among -H keeps its version`,
		);

	if (!choices.isDryRun) {
		await releases.keepRunning();
		await onAllHosts(hosts, (host) => fetchImages(project, host, choices, session));
		await onAllHosts(hosts, (host) => settleRecreations(project, host, session));
	}

	const plan = await planProject(session, () => project);
	const { report, isCommitted } = await executePlan(plan, session);
	if (isCommitted) await orWarn(releases.record(listRemoved(plan), hasOnlyNewSettings(plan), session), session);
	return report;
}

/** The new version serves, whatever happens to its record. */
export async function orWarn(recording: Promise<void>, { output }: Session): Promise<void> {
	await recording.catch((error: unknown) => {
		if (!(error instanceof DiscoError)) throw error;
		output.warn(`failed to record the release: ${error.message}`);
	});
}

/** Returns `SERVICE@NODE` of the services that have lost containers. */
function listRemoved({ targets, orphans }: Plan): readonly string[] {
	const parts = [...targets.map(({ host, obsolete }) => ({ host, containers: obsolete })), ...orphans];
	return parts.flatMap(({ host, containers }) => containers.map((each) => `${serviceName(each)}@${host.node}`));
}

function hasOnlyNewSettings({ targets }: Plan): boolean {
	const replaced = targets.filter(({ action }) => isReplacement(action));
	return replaced.length > 0 && !replaced.some(({ hasNewImage }) => hasNewImage);
}
