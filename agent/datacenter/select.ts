import type { Selections } from "../endpoints/index.ts";
import type { InstanceRecord, QueryResult, StringMap } from "../state/index.ts";

/** The criteria for a service's instances. An instance must meet all that are given. */
interface InstanceCriteria {
	/** An instance must have all of these tags; case is ignored. */
	readonly tags?: readonly string[];
	/** Leaves out instances with a check that is not passing, including the checks of their node. */
	readonly passing?: boolean;
	readonly nodeMeta?: StringMap;
}

type Instances = QueryResult<readonly InstanceRecord[]>;

/** Returns a function that keeps the matching instances. The index remains that of the whole service. */
export function instanceSelector(selections: Selections, criteria: InstanceCriteria): (result: Instances) => Instances {
	const tags = (criteria.tags ?? []).map((tag) => tag.toLowerCase());
	const nodeMeta = Object.entries(criteria.nodeMeta ?? {});
	const passing = criteria.passing ?? false;
	if (tags.length === 0 && nodeMeta.length === 0 && !passing) return (result) => result;
	const question = tags.length === 0 && nodeMeta.length === 0 ? "passing" : JSON.stringify([tags, nodeMeta, passing]);
	const keep = ({ node, service, checks }: InstanceRecord) =>
		hasTags(service.tags ?? [], tags) &&
		nodeMeta.every(([name, value]) => node.meta?.[name] === value) &&
		(!passing || checks.every((check) => check.status === "passing"));
	return ({ index, value }) => ({ index, value: selections.select(value, question, keep) });
}

function hasTags(present: readonly string[], wanted: readonly string[]): boolean {
	return wanted.every((tag) => present.some((each) => each.toLowerCase() === tag));
}
