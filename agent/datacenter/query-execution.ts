import { flatMapInSteps, type Steps } from "../../lib/async/steps.ts";
import { type Random, shuffle } from "../../lib/env/index.ts";
import type { CoordinateRecord, InstanceRecord, QueryService, StringMap } from "../state/index.ts";
import { sortNear } from "./near.ts";

/**
 * After sorting by distance, only this many leading instances are searched for one on the `near` node itself. Such an
 * instance has one of the smallest distances, so it sorts close to the front.
 */
const nearestCount = 10;

/**
 * Returns the instances that match the query, in their original order. A tag with a leading `!` in the query excludes
 * the instances that have that tag.
 */
export function filterQueryInstances(
	query: QueryService,
	instances: readonly InstanceRecord[],
): Steps<InstanceRecord[]> {
	const ignored = new Set(query.ignoreCheckIds ?? []);
	const tags = (query.tags ?? []).map((tag) => tag.toLowerCase());
	const required = tags.filter((tag) => !tag.startsWith("!"));
	const excluded = tags.filter((tag) => tag.startsWith("!")).map((tag) => tag.slice(1));

	const matches = ({ node, service, checks }: InstanceRecord) => {
		const present = new Set((service.tags ?? []).map((tag) => tag.toLowerCase()));
		return (
			checks.every(
				({ checkId, status }) =>
					ignored.has(checkId) || (query.onlyPassing ? status === "passing" : status !== "critical"),
			) &&
			required.every((tag) => present.has(tag)) &&
			!excluded.some((tag) => present.has(tag)) &&
			hasAllPairs(node.meta, query.nodeMeta) &&
			hasAllPairs(service.meta, query.serviceMeta)
		);
	};

	return flatMapInSteps(instances, (instance) => (matches(instance) ? [instance] : []));
}

/**
 * Returns the instances in random order or, if `near` is set, by distance from that node. An instance on the node
 * itself comes first.
 */
export function orderInstances(
	instances: readonly InstanceRecord[],
	options: {
		readonly random: Random;
		/** Node name; empty for random order. */
		readonly near: string;
		readonly coordinatesOf: (node: string) => readonly CoordinateRecord[];
	},
): readonly InstanceRecord[] {
	const { near } = options;
	const shuffled = shuffle(instances, options.random);
	if (near === "") return shuffled;

	const sorted = [...sortNear(shuffled, ({ node }) => node.node, near, options.coordinatesOf)];
	const localIndex = sorted
		.slice(0, nearestCount)
		.findIndex(({ node }) => node.node.toLowerCase() === near.toLowerCase());
	if (localIndex > 0) sorted.unshift(...sorted.splice(localIndex, 1));
	return sorted;
}

function hasAllPairs(present: StringMap | null, required: StringMap | null): boolean {
	return Object.entries(required ?? {}).every(([name, value]) => present?.[name] === value);
}
