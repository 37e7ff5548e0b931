/** Chooses the release to which `disco rollback` returns. */
import { atNode } from "../../protocol/catalog/instance-name.ts";
import { deployError } from "../errors.ts";
import { type Container, hasCrashed, isRunning } from "../plan/container.ts";
import type { Service } from "../plan/project.ts";
import { differsFromRelease, findLeftUnchanged, type Release, type ReleasedImages } from "../plan/releases.ts";
import { unknownStatus } from "../plan/route-status.ts";
import type { Session } from "../session.ts";
import { readBaseline } from "./baseline.ts";
import { RouteMembers } from "./members.ts";
import { readStatus } from "./status.ts";

/** Returns the release that `-to` names. No other rule applies, because the user has seen its images in the list. */
export function findNamedRelease(
	releases: readonly Release[],
	current: ReleasedImages,
	{ project, journal, userOptions }: Session,
): Release {
	const named = releases.filter(({ Time }) => Time === userOptions.releaseTime);
	const release = named.find((each) => differsFromRelease(current, each)) ?? named[0];
	if (release === undefined)
		throw deployError(
			`${project.name} has no release from "${userOptions.releaseTime}"; pass one of the times from disco rollback -list to -to`,
		);

	const isUnfinished = Object.keys(current).some((key) => key in journal.pending);
	if (!isUnfinished && !differsFromRelease(current, release))
		throw deployError(
			`the release from ${release.Time} has no other image for the selected services on these machines`,
		);
	return release;
}

/** Returns the release for a rollback that names none. `recorded` was the newest one before this command. */
export async function chooseRelease(
	releases: readonly Release[],
	recorded: Release | undefined,
	current: ReleasedImages,
	session: Session,
): Promise<Release> {
	const { project, journal, userOptions, output } = session;

	// Plain Compose has deployed another release, so the position that a failed rollback has stored is out of date.
	const [latest] = releases;
	if (recorded && latest && differsFromRelease(latest.Images, recorded)) journal.rollbackIndex &&= 0;

	const [firstSkipped] = listSkipped(releases, current, journal.rollbackIndex);
	if (firstSkipped !== undefined && journal.hasFailed && (await projectWorks(session))) {
		// An outside cause may have failed both releases, so the skipped one gets another chance.
		journal.rollbackIndex = releases.indexOf(firstSkipped);
	}

	const release = await findPreviousRelease(releases, current, session);
	if (release === undefined) {
		const subject = userOptions.services.join(", ") || project.name;
		throw deployError(
			`no recorded release of ${subject} differs from the images that are running now; run disco rollback -list to see the releases`,
		);
	}

	// The older images would run with the new settings, so the last change would stay, and an earlier one be undone.
	if (latest?.HasNewSettings && release !== latest)
		throw deployError(
			"the last deployment changed only settings, which a rollback cannot restore. To undo it, restore your Compose and env files, and run disco deploy. To run older images, pass one of the times from disco rollback -list to -to",
		);

	// The target of an unfinished run is what all machines had before it.
	const unchanged = Object.keys(journal.pending).length === 0 ? findLeftUnchanged(current, release) : [];
	if (unchanged.length > 0)
		throw deployError(
			`the previous release would not change ${unchanged.join(", ")}, so the machines could end up with different versions. Run disco rollback once for each machine that should go back, or pass one of the times from disco rollback -list to -to`,
		);

	for (const skipped of listSkipped(releases, current, journal.rollbackIndex).filter((each) => each !== release)) {
		const names = new Set(Object.keys(current).flatMap((key) => skipped.Images[key]?.Name ?? []));
		output.line(
			`Skipping the release from ${skipped.Time} (${[...names].join(", ")}), as the last rollback has decided.`,
		);
	}
	return release;
}

/**
 * Returns the releases that the stored position passes over. A release counts only if a rollback of the selected
 * services could go to it. The list is empty once the target itself runs, because that rollback only has to finish.
 */
function listSkipped(releases: readonly Release[], current: ReleasedImages, rollbackIndex = 0): readonly Release[] {
	const [latest] = releases;
	const target = releases[rollbackIndex];
	if (latest === undefined || target === undefined || !differsFromRelease(current, target)) return [];

	const selected = Object.fromEntries(Object.entries(latest.Images).filter(([key]) => key in current));
	return releases.slice(0, rollbackIndex).filter((each) => differsFromRelease(selected, each));
}

/** Returns true only if the probes and the status agree that the routes work, and no selected service is broken. */
async function projectWorks(session: Session): Promise<boolean> {
	const { project, hosts } = session;

	// A worker has no route that would show its failure.
	for (const { name } of project.services.filter(({ isJob }) => !isJob))
		for (const host of hosts) if ((await host.containers(name)).some(isBroken)) return false;

	// The status comes first, because probing a route that is down would prolong its outage.
	const members = await RouteMembers.read(hosts);
	const status = (await readStatus(hosts[0], session)) ?? unknownStatus;
	const own = status.routes.filter(
		({ Project, Instances }) => Project === project.name || Instances.some((each) => members.find(each)),
	);
	if (!status.isKnown || own.some(({ downReason }) => downReason !== undefined)) return false;

	const { routes } = await readBaseline(hosts, [], session);
	const states = [...routes.values()].map(({ probe }) => probe?.State);
	return states.length > 0 && states.every((state) => state === "works" || state === "responds");
}

function isBroken(container: Container): boolean {
	return hasCrashed(container) || (isRunning(container) && container.State.Health?.Status === "unhealthy");
}

/**
 * Returns the newest release that differs from what is running. After an unfinished deployment, it returns the last
 * completed release, and after an unfinished or failed rollback, the target that this rollback has stored.
 */
async function findPreviousRelease(
	releases: readonly Release[],
	current: ReleasedImages,
	{ project, hosts, journal, output }: Session,
): Promise<Release | undefined> {
	const listPending = (services: readonly Service[]) =>
		hosts
			.flatMap((host) => services.map(({ name, image }) => ({ key: atNode(name, host.node), name, image, host })))
			.filter(({ key }) => key in journal.pending);

	// Once a later run has finished, an unfinished service affects only the rollbacks that select it. None runs a job.
	const relevant = journal.rollbackIndex === undefined ? project.services.filter(({ isJob }) => !isJob) : project.all;
	if (listPending(relevant).length === 0) {
		const differing = releases.filter((each) => differsFromRelease(current, each));
		return differing.find((each) => releases.indexOf(each) >= (journal.rollbackIndex ?? 0)) ?? differing[0];
	}

	const release = releases[journal.rollbackIndex ?? 0];
	if (release === undefined || differsFromRelease(current, release)) return release;

	// A broken release cannot finish any deployment, so it must not stay the target. After a killed command, an exit
	// proves nothing, because many applications exit with an error when they are stopped.
	for (const { name, host } of listPending(project.services.filter(({ isJob }) => !isJob))) {
		if (!journal.hasFailed || !(await host.containers(name)).some(isBroken)) continue;

		output.warn(
			`skipping the last completed release, because ${name} has crashed or is unhealthy with its image; if changed settings are the cause, restore your Compose and env files, and run disco deploy`,
		);
		return releases.slice(releases.indexOf(release)).find((each) => differsFromRelease(current, each));
	}

	// The release still runs, so only an attempt to replace one of its images is left to undo.
	for (const { key, image, host } of listPending(project.services)) {
		const released = release.Images[key];
		if (released !== undefined && (await host.engine.image(image))?.Id !== released.Id) return release;
	}
	throw deployError(
		"the last deployment is unfinished, and the selected services still have the images of the last completed release. To abandon that deployment, restore your Compose and env files, and run disco deploy",
	);
}
