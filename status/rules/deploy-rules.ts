import { groupBy } from "../../lib/collections/group-by.ts";
import { listWithMore } from "../../lib/text/lists.ts";
import { shellWord } from "../../lib/text/shell.ts";
import { memberStatus } from "../../protocol/api/index.ts";
import type { ProjectCoverage } from "../../protocol/catalog/coverage.ts";
import { deploymentKey } from "../../protocol/catalog/deployments.ts";
import { atNode, splitAtNode } from "../../protocol/catalog/instance-name.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";
import { findLeftBehind, listReportedContainers, type PlacedContainer } from "../left-behind.ts";

/** The maximum number of services that a message lists. */
const namesMax = 5;

/** Reports deployments that still have pending services, although `disco deploy` is no longer running. */
export function findUnfinishedDeployments(facts: Facts): readonly Finding[] {
	return [...facts.deployments].flatMap(([project, { Author, Since, Pending }]) => {
		const pending = Object.keys(Pending);
		if (pending.length === 0) return [];

		const names = pending.slice(0, namesMax).join(", ") + (pending.length > namesMax ? ", ..." : "");
		return warning(
			"deploy-unfinished",
			`the deployment of ${project} by ${Author} is unfinished: ${names}`,
			chooseAdvice(project, pending, facts),
			{ ...about("cluster", project), Since },
		);
	});
}

/**
 * Another deployment cannot finish the services (`SERVICE@NODE`) of a lost machine, as after a restore. Their record
 * stays until the user deletes it, because it keeps an untested version in standby if the machine returns.
 */
function chooseAdvice(project: string, pending: readonly string[], { members, isFiltered, isRemote }: Facts): string {
	const deleteRecord = `disco kv delete ${shellWord(deploymentKey(project, "lock"))}`;

	const liveNodes = new Set(members.filter(({ Status }) => Status === memberStatus.alive).map(({ Name }) => Name));
	const knowsAllNodes = liveNodes.size > 0 && !isFiltered && !isRemote;
	const isOnLiveNode = (key: string) => liveNodes.has(splitAtNode(key).node);

	if (knowsAllNodes && !pending.some(isOnLiveNode))
		return `these machines are down or have left; deploy to them when they return, or if they are permanently gone, run ${deleteRecord}`;
	return `run disco deploy again with the same hosts; if these services no longer exist, run ${deleteRecord}`;
}

/** Reports the machines that run a service in a version from before its last completed deployment. */
export function findMissedDeployments({ deployments, tools, routes }: Facts): readonly Finding[] {
	const recorded = [...deployments].filter(([, { Coverage }]) => Coverage !== undefined);
	if (recorded.length === 0) return [];
	const byProject = groupBy(listReportedContainers(tools), ({ Project }) => Project);

	return recorded.flatMap(([project, { Coverage = {}, Pending }]) => {
		const reported = byProject.get(project) ?? [];
		const isComparable = (service: string) =>
			reported.some(({ Service, Node }) => Service === service && Coverage[service]?.Nodes.includes(Node));

		// An unfinished service has its own warning. While all covered machines are silent, their version is unknown.
		const missed = findLeftBehind(Coverage, reported, routes).filter(
			({ Service, Node }) => !Object.hasOwn(Pending, atNode(Service, Node)) && isComparable(Service),
		);

		return [...groupBy(missed, ({ Node }) => Node)].map(([node, containers]) => {
			const byService = [...groupBy(containers, ({ Service }) => Service)].sort(([a], [b]) => a.localeCompare(b));
			const releases = byService.slice(0, namesMax).map(([service, behind]) => {
				const covered = reported.filter(
					({ Service, Node }) => Service === service && Coverage[service]?.Nodes.includes(Node),
				);
				return describeReleases(service, behind, covered);
			});
			return warning(
				"deploy-missed",
				`${node} may have missed the last deployment of ${project}: ${releases.join("; ")}${byService.length > namesMax ? "; ..." : ""}`,
				adviseDeployment(
					project,
					node,
					Coverage,
					byService.map(([service]) => service),
				),
				about("cluster", atNode(project, node)),
			);
		});
	});
}

/** Says which machines run which image of a service, or that only their settings differ. */
function describeReleases(
	service: string,
	behind: readonly PlacedContainer[],
	covered: readonly PlacedContainer[],
): string {
	const listNodes = (containers: readonly PlacedContainer[]) =>
		listWithMore([...new Set(containers.map(({ Node }) => Node))].sort(), namesMax);
	if (behind.every(({ Image }) => covered.some((each) => each.Image === Image)))
		return `${service} has other settings on ${listNodes(behind)} than on ${listNodes(covered)}`;

	const byImage = [...groupBy([...behind, ...covered], ({ Image }) => Image)];
	const places = byImage.map(([image, containers]) => `${image} on ${listNodes(containers)}`);
	return `${service} runs the image ${listWithMore(places, namesMax)}`;
}

/**
 * The record cannot show which release is the right one, or whether a machine has its own settings. So the advice
 * names neither a rollback nor the files of the other machines.
 */
function adviseDeployment(
	project: string,
	node: string,
	coverage: ProjectCoverage,
	services: readonly string[],
): string {
	const options = new Set(services.flatMap((service) => coverage[service]?.DeployOptions ?? []));
	const command = ["disco", "deploy", ...options, "-p", project, "-H", `ssh://${node}`, ...services].map(shellWord);
	return `deploy the release that ${node} should run, with that machine's own files: add their options, such as -f or -env-file, to ${command.join(" ")}`;
}
