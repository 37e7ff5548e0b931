import type { Host } from "./adapters/hosts.ts";
import { warnIfNotRecorded } from "./deploy-project.ts";
import { deployError } from "./errors.ts";
import { executePlan } from "./execute-plan.ts";
import type { Report } from "./output.ts";
import { rollbackObstacle } from "./plan/plan.ts";
import type { Project, Service } from "./plan/project.ts";
import { differsFromRelease, type Release, type ReleasedImages, undoReleases } from "./plan/releases.ts";
import { onAllHosts, type Session } from "./session.ts";
import { findImageName, Releases } from "./steps/releases.ts";
import type { Plan } from "./steps/sequence.ts";
import { planProject, settleRecreations } from "./steps/survey.ts";

/**
 * Deploys the images of the newest release that differs from what is running now, with the current settings and without
 * jobs.
 */
export async function rollBackProject(session: Session): Promise<Report> {
	const { project, hosts, journal, choices, output } = session;
	const releases = await Releases.read(project, hosts, journal);
	if (!choices.isDryRun) {
		await releases.keepRunning();
		await onAllHosts(hosts, (host) => settleRecreations(project, host, session));
	}

	const current = await releases.readPresent();
	const release = releases.list.find((each) => differsFromRelease(current, each));
	if (release === undefined) {
		const subject = choices.services.join(", ") || project.name;
		throw deployError(
			`no recorded release of ${subject} has different images from those running now; see disco rollback -list`,
		);
	}

	output.line(`Going back to the images of ${release.Time}.`);
	if (releases.list[0]?.HasNewSettings)
		output.warn("the last deployment changed only settings, which a rollback does not restore");
	const elsewhere = releases.findElsewhere();
	if (elsewhere.length > 0)
		output.warn(`${elsewhere.join(", ")} keeps its version, because its host is not listed with -H`);

	const plan = await planRollback(release, current, session);
	const { report, isCommitted } = await executePlan(plan, session);
	if (report.Outcome === "rolled-back")
		return { ...report, Text: "The older images failed, so the newer ones are serving again." };
	if (!isCommitted) return report;

	const changed = plan.targets.filter(({ hasNewImage }) => hasNewImage).map(({ key }) => key);
	const images = Object.entries(release.Images).filter(([key]) => changed.includes(key));
	await warnIfNotRecorded(releases.write(undoReleases(releases.list, release, Object.fromEntries(images))), session);

	const reminder = "Your Compose file still names the newer images, so the next deployment would start them again.";
	return report.Outcome === "deployed" ? { ...report, Text: `${report.Text} ${reminder}` } : report;
}

/**
 * Plans the rollback. A database is rolled back only if the user names it, because its older image may be unable to
 * read its data.
 */
async function planRollback(release: Release, current: ReleasedImages, session: Session): Promise<Plan> {
	const plan = await planImages(release, current, [], session);
	const databases = plan.targets.filter(
		(target) => rollbackObstacle(target) !== undefined && !session.choices.services.includes(target.service.name),
	);
	if (databases.length === 0) return plan;

	const names = [...new Set(databases.map(({ service }) => service.name))];
	const reason = `the older image of ${names.join(", ")} may be unable to read its data; name the service to roll it back anyway`;
	if (plan.targets.every(({ service, hasNewImage }) => !hasNewImage || names.includes(service.name)))
		throw deployError(reason);

	session.output.warn(reason);
	return planImages(release, current, names, session);
}

async function planImages(
	release: Release,
	current: ReleasedImages,
	skipped: readonly string[],
	session: Session,
): Promise<Plan> {
	const projects = new Map<Host, Project>();

	const hosts = await onAllHosts(session.hosts, async (given) => {
		const services = await chooseServices(given, release, current, skipped, session);
		const host = { ...given, compose: await given.compose.withImages(services) };
		projects.set(host, { ...session.project, services });
		return host;
	});
	return planProject({ ...session, hosts: hosts as Session["hosts"] }, (host) => projects.get(host) as Project);
}

/** Returns a host's services that are rolled back, and those that must restart with them, each with its image. */
async function chooseServices(
	host: Host,
	release: Release,
	current: ReleasedImages,
	skipped: readonly string[],
	{ project }: Session,
): Promise<readonly Service[]> {
	const chosen: Service[] = [];

	for (const service of project.services.filter(({ isJob }) => !isJob)) {
		const key = `${service.name}@${host.node}`;
		const now = current[key];
		const before = skipped.includes(service.name) ? undefined : release.Images[key];
		const mustRestart = chosen.some(({ name }) => service.definition.depends_on?.[name]?.restart === true);
		if (now === undefined || (now.Id === (before ?? now).Id && !mustRestart)) continue;

		const wanted = before ?? now;
		const image = await findImageName(host.engine, project.name, wanted);
		if (image === undefined)
			throw deployError(
				`the image ${wanted.Name} of ${service.name} from ${release.Time} no longer exists on ${host.node}`,
			);
		chosen.push({ ...service, image });
	}
	return chosen;
}

/** Prints the recorded releases, newest first. */
export async function listReleases({ project, hosts, journal, output }: Session): Promise<Report> {
	const releases = await Releases.read(project, hosts, journal);
	const current = await releases.readPresent();

	for (const release of releases.list) {
		const marks = [
			release.Author ? `by ${release.Author}` : "found running",
			!differsFromRelease(current, release) && "current",
		];
		output.line(`${release.Time}   ${marks.filter(Boolean).join(", ")}`);
		for (const [key, { Name, Id }] of Object.entries(release.Images))
			output.line(`  ${key}: ${Name} (${Id.replace("sha256:", "").slice(0, 12)})`);
	}

	const { length } = releases.list;
	const Text = `${project.name} has ${length === 0 ? "no" : length} recorded ${length > 1 ? "releases" : "release"}.`;
	return { Outcome: "unchanged", Text, Services: [], Releases: releases.list };
}
