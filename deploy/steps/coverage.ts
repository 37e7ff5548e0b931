/** Records which machines a completed command has covered, and names those that it has left out. */

import { groupBy } from "../../lib/collections/group-by.ts";
import { DiscoError } from "../../lib/errors.ts";
import { shortImageId } from "../../protocol/catalog/coverage.ts";
import { atNode } from "../../protocol/catalog/instance-name.ts";
import { findLeftBehind, type PlacedContainer } from "../../status/left-behind.ts";
import { withoutAbortSignal } from "../context.ts";
import type { Report } from "../output.ts";
import { instancesOf, isRunning, serviceName } from "../plan/container.ts";
import { type CommandLine, type HostResult, updateCoverage } from "../plan/coverage.ts";
import { isTask } from "../plan/plan.ts";
import { parseReleases } from "../plan/releases.ts";
import type { StatusRoute } from "../plan/route-status.ts";
import type { Session } from "../session.ts";
import type { Plan } from "./sequence.ts";
import { readStatus } from "./status.ts";
import { readContainers, type Target } from "./target.ts";

/**
 * Stores the coverage, and returns the report with a sentence about the machines that are left out. A failure is only a
 * warning, because the new version is serving either way.
 */
export async function recordCoverage(
	plan: Plan,
	isRollback: boolean,
	report: Report,
	session: Session,
): Promise<Report> {
	const [{ nodes }] = plan.hosts;
	const isSingleMachine = nodes.length <= 1 && Object.keys(session.journal.coverage).length === 0;
	if (isSingleMachine) return report;

	try {
		await store(plan, isRollback, session);

		const sentence = describeLeftOut(await findLeftOut(plan, session));
		return sentence === undefined ? report : { ...report, Text: `${report.Text} ${sentence}` };
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		session.output.warn(`failed to check which machines are left out: ${error.message}`);
		return report;
	}
}

async function store(
	{ targets, orphans }: Plan,
	IsRollback: boolean,
	{ journal, userOptions }: Session,
): Promise<void> {
	const { build, pull, skipsDependencies } = userOptions;
	const chosen = { "-build": build, "-pull": pull, "-no-deps": skipsDependencies };
	const DeployOptions = Object.entries(chosen).flatMap(([option, isSet]) => (isSet ? option : []));
	const command: CommandLine = { IsRollback, DeployOptions };

	// No command can deploy a service that was renamed or removed, so its record must go.
	const selected = targets.map(({ service }) => service.name);
	const gone = [...targets, ...orphans].flatMap(({ containers }) => containers.map(serviceName));
	const isKept = (name: string) => selected.includes(name) || !gone.includes(name);
	const services = new Map(Object.entries(journal.coverage).filter(([name]) => isKept(name)));

	const lasting = targets.filter((target) => !isTask(target) && !target.service.isJob);
	for (const [name, onHosts] of groupBy(lasting, ({ service }) => service.name)) {
		const results = (await Promise.all(onHosts.map(readResult))).filter(({ after }) => after.length > 0);
		const coverage = updateCoverage(services.get(name), results, command);
		if (coverage !== undefined) services.set(name, coverage);
	}

	const updated = Object.fromEntries(services);
	if (JSON.stringify(updated) === JSON.stringify(journal.coverage)) return;
	journal.coverage = updated;
	await journal.save();
}

async function readResult(target: Target): Promise<HostResult> {
	const { host, previous, changes } = target;
	const after = (await readContainers(target)).filter(isRunning);
	return { node: host.node, before: previous, after, hasNewVariables: changes.variables.length > 0 };
}

/** Returns the containers of the selected services that other machines still run in an older version. */
async function findLeftOut(plan: Plan, session: Session): Promise<readonly PlacedContainer[]> {
	const { project, journal } = session;
	const [first] = plan.hosts;
	const unlisted = first.nodes.filter(
		(node) => !plan.hosts.some((host) => host.node === node && host.skipped.length === 0),
	);

	const isSelected = (name: string) => plan.targets.some(({ service }) => service.name === name);
	const coverage = Object.fromEntries(Object.entries(journal.coverage).filter(([name]) => isSelected(name)));
	const uncovered = unlisted.filter((node) => Object.values(coverage).some(({ Nodes }) => !Nodes.includes(node)));
	if (uncovered.length === 0) return [];

	const { reported = {} } = await first.agent.readLock(project.name, { withContainers: true });
	const { routes = [] } = (await readStatus(first, withoutAbortSignal(session))) ?? {};

	const silent = uncovered.filter((node) => !Object.hasOwn(reported, node));
	const containers = [...Object.values(reported).flat(), ...(await guessContainers(plan, silent, routes, session))];
	return findLeftBehind(coverage, containers, routes).filter(({ Node }) => uncovered.includes(Node));
}

/**
 * Returns the containers of machines that do not report theirs, because they are off. They are
 * known from the last release, and from the routes that they share with the hosts.
 */
async function guessContainers(
	{ hosts, targets }: Plan,
	nodes: readonly string[],
	routes: readonly StatusRoute[],
	{ project }: Session,
): Promise<readonly PlacedContainer[]> {
	if (nodes.length === 0) return [];
	const [release] = parseReleases(await hosts[0].agent.readReleases(project.name));

	const guessed: PlacedContainer[] = [];
	for (const target of targets) {
		const { host, service } = target;
		const ids = instancesOf(await readContainers(target), await host.agent.instances()).map(({ id }) => id);
		const shared = routes.filter(({ Instances }) =>
			Instances.some(({ ID, Node }) => Node === host.node && ids.includes(ID)),
		);

		for (const node of nodes) {
			const image = release?.Images[atNode(service.name, node)]?.Id;
			const sharesRoute = shared.some(({ Instances }) => Instances.some(({ Node }) => Node === node));
			if (image === undefined && !sharesRoute) continue;

			const container = { Name: `${project.name}-${service.name}-1`, Image: shortImageId(image ?? ""), CreatedMs: 0 };
			guessed.push({ ...container, Settings: "", Project: project.name, Service: service.name, Node: node });
		}
	}
	return guessed;
}

function describeLeftOut(containers: readonly PlacedContainer[]): string | undefined {
	const nodes = [...new Set(containers.map(({ Node }) => Node))].sort();
	if (nodes.length === 0) return undefined;

	const services = [...new Set(containers.map(({ Service }) => Service))].sort();
	const subject = `${nodes.join(", ")} ${nodes.length === 1 ? "was" : "were"} left out`;
	return `${subject}, and may still run another version of ${services.join(", ")}.`;
}
