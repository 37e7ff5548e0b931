import { DiscoError } from "../lib/errors.ts";
import { atNode } from "../protocol/catalog/instance-name.ts";
import { type Host, projectOnHost } from "./adapters/hosts.ts";
import { executePlan } from "./execute-plan.ts";
import type { Report } from "./output.ts";
import { type Container, serviceName } from "./plan/container.ts";
import { isReplacement } from "./plan/plan.ts";
import { onAllHosts, type Session } from "./session.ts";
import { markGoingBack } from "./steps/copies.ts";
import { fetchImages } from "./steps/images.ts";
import { requireKnownFiles } from "./steps/known-files.ts";
import { type ReleaseChanges, Releases } from "./steps/releases.ts";
import { rejectMovedData } from "./steps/safety-checks.ts";
import type { Plan } from "./steps/sequence.ts";
import { cleanUpRecreations } from "./steps/survey.ts";
import type { Target } from "./steps/target.ts";
import { planWithoutWithdrawn } from "./steps/withdrawals.ts";

/** Brings the project's containers in line with its Compose file. */
export async function deployProject(session: Session): Promise<Report> {
	const { project, hosts, journal, userOptions } = session;
	const releases = await Releases.read(project, hosts, journal);
	await releases.warnAboutUnlistedHosts(session);
	const hadRollbackIndex = journal.rollbackIndex !== undefined;
	journal.rollbackIndex = 0;

	if (!userOptions.isDryRun) {
		await releases.preserveRunningImages();
		await onAllHosts(hosts, (host) => fetchImages(projectOnHost(project, host), host, userOptions, session));
		await onAllHosts(hosts, (host) => cleanUpRecreations(project, host, session));
	}

	const planned = markGoingBack(await planWithoutWithdrawn(releases, session), releases.list);
	const plan = { ...planned, unreleased: await releases.findUnreleased() };
	rejectMovedData(plan, releases.list[0], session);
	await requireKnownFiles(releases.files, plan.targets);
	const { report, isCommitted } = await executePlan("deploy", plan, session);
	if (isCommitted) {
		await warnIfNotRecorded(releases.record(summarizeChanges(plan, session), session), session);
		await warnIfNotRecorded(releases.recordFiles(plan.targets), session);
	}

	// A run without work stores no result, so it must clear the position that a failed rollback has left. An unfinished
	// rollback of another service still needs it.
	const isSettled = report.Outcome === "unchanged" && Object.keys(journal.pending).length === 0;
	if (hadRollbackIndex && isSettled && !userOptions.isDryRun) {
		journal.rollbackIndex = undefined;
		await journal.save();
	}
	return report;
}

/** Turns a failure to record a release into a warning, because the new version is serving either way. */
export async function warnIfNotRecorded(recording: Promise<void>, { output }: Session): Promise<void> {
	await recording.catch((error: unknown) => {
		if (!(error instanceof DiscoError)) throw error;
		output.warn(`failed to record the release: ${error.message}`);
	});
}

/**
 * Lists what a plan has changed, in the form that the release history needs. Services are identified as `SERVICE@NODE`.
 */
function summarizeChanges({ targets, orphans }: Plan, { userOptions }: Session): ReleaseChanges {
	const listKeys = ({ node }: Host, containers: readonly Container[]) =>
		containers.map((each) => atNode(serviceName(each), node));
	// Pairs the key of each obsolete container with the key of its replacement. They differ if the service was renamed.
	const keyPairs = targets.flatMap(({ host, obsolete, key }) =>
		listKeys(host, obsolete).map((previousKey) => [previousKey, key] as const),
	);
	const replaced = targets.filter(({ action }) => isReplacement(action));
	const hasNewSettings = ({ changes }: Target) => !userOptions.forcesRecreation || changes.variables.length > 0;

	return {
		removed: [
			...keyPairs.map(([previousKey]) => previousKey),
			...orphans.flatMap(({ host, containers }) => listKeys(host, containers)),
		],
		renamed: new Map(keyPairs),
		hasNewSettings: replaced.some(hasNewSettings) && !replaced.some(({ hasNewImage }) => hasNewImage),
	};
}
