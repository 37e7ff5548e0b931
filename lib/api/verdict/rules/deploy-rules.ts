import { deploymentKey } from "../../../catalog/deployments.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, warning } from "../finding.ts";
import { shellWord } from "../shell-word.ts";

/** The maximum number of services that a message lists. */
const namesMax = 5;

/** Reports deployments that still have pending services, although `disco deploy` is no longer running. */
export function findUnfinishedDeployments({ deployments }: Facts): readonly Finding[] {
	return [...(deployments ?? [])].flatMap(([project, { Author, Since, Pending }]) => {
		const pending = Object.keys(Pending);
		if (pending.length === 0) return [];

		const names = pending.slice(0, namesMax).join(", ") + (pending.length > namesMax ? ", ..." : "");
		return warning(
			"deploy-unfinished",
			`the deployment of ${project} by ${Author} is unfinished: ${names}`,
			`run disco deploy again; if these services no longer exist, run disco kv delete ${shellWord(deploymentKey(project, "lock"))}`,
			{ ...about("cluster", project), Since },
		);
	});
}
