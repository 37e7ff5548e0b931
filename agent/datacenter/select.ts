import type { Selections } from "../endpoints/index.ts";
import type { CheckRecord, InstanceRecord, QueryResult, StringMap } from "../state/index.ts";

/** The criteria for a service's instances. An instance must meet all that are given. */
interface InstanceCriteria {
	/** An instance must have all of these tags; case is ignored. */
	readonly tags?: readonly string[];
	/** Leaves out instances with a check that is not passing, including the checks of their node. */
	readonly passing?: boolean;
	readonly nodeMeta?: StringMap;
}

type Instances = QueryResult<readonly InstanceRecord[]>;

/**
 * Returns a function that filters a service's instances by the criteria. It keeps the result's index, which is that of
 * the unfiltered service.
 */
export function instanceSelector(selections: Selections, criteria: InstanceCriteria): (result: Instances) => Instances {
	const tags = (criteria.tags ?? []).map((tag) => tag.toLowerCase());
	const nodeMeta = Object.entries(criteria.nodeMeta ?? {});
	const passing = criteria.passing ?? false;
	if (tags.length === 0 && nodeMeta.length === 0 && !passing) return (result) => result;

	// `selections` caches filtered lists under this key, so that queries with the same criteria share the work.
	const selectionKey =
		tags.length === 0 && nodeMeta.length === 0 ? "passing" : JSON.stringify([tags, nodeMeta, passing]);
	const keep = ({ node, service, checks }: InstanceRecord) =>
		(tags.length === 0 || hasTags(service.tags ?? [], tags)) &&
		nodeMeta.every(([name, value]) => node.meta?.[name] === value) &&
		(!passing || allPass(checks));
	return ({ index, value }) => ({ index, value: selections.select(value, selectionKey, keep) });
}

/**
 * Returns whether all checks are passing. It uses an indexed loop, which is several times faster than `every` on frozen
 * arrays.
 */
function allPass(checks: readonly CheckRecord[]): boolean {
	for (let at = 0; at < checks.length; at++) if (checks[at]?.status !== "passing") return false;
	return true;
}

function hasTags(present: readonly string[], required: readonly string[]): boolean {
	return required.every((tag) => present.some((each) => each.toLowerCase() === tag));
}
