import { deploymentKey } from "../../../catalog/deployments.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";
import { shellWord } from "../shell-word.ts";

/** The maximum number of services that a message lists. */
const namesMax = 5;
const aliveStatus = 1;

/** Reports deployments that still have pending services, although `disco deploy` is no longer running. */
export function findUnfinishedDeployments(facts: Facts): readonly Finding[] {
	return [...(facts.deployments ?? [])].flatMap(([project, { Author, Since, Pending }]) => {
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

	const liveNodes = new Set(members.filter(({ Status }) => Status === aliveStatus).map(({ Name }) => Name));
	const knowsAllNodes = liveNodes.size > 0 && !isFiltered && !isRemote;
	const isOnLiveNode = (key: string) => liveNodes.has(key.slice(key.indexOf("@") + 1));

	if (knowsAllNodes && !pending.some(isOnLiveNode))
		return `these machines are down or have left; deploy to them when they return, or if they are permanently gone, run ${deleteRecord}`;
	return `run disco deploy again with the same hosts; if these services no longer exist, run ${deleteRecord}`;
}
