import type { BriefNodeSummary } from "../../../../lib/api/index.ts";
import { andThen, inSlices, type MaybeLater } from "../../../../lib/async/in-slices.ts";
import { forEachInSteps, someInSteps } from "../../../../lib/async/steps.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import { nodeDigests, type ServiceDigest, serviceDigests } from "../../../endpoints/index.ts";
import type { InstanceRecord, NodeInfoRecord } from "../../../state/index.ts";
import { nodeRead, operatorRead, type Requester, serviceRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { mayReadCheck, mayReadInstance, withView } from "./shown.ts";
import { listView, type View, viewOf } from "./views.ts";

export const internalRules: FamilyRules<"internal"> = {
	serviceDump: {
		shows: (by, result, { filter = "" }) =>
			andThen(
				viewOf(result.value, by.permissions, () => readableServices(by, result.value)),
				(view) =>
					withView(by, result, view, () => {
						if (filter === "") return true;
						const passes = by.deps.filters.instance(filter);
						const mayRead = mayReadInstance(by);
						return inSlices(
							someInSteps(instancesOf(result.value), (each) => !mayRead(each) && passes(each)),
							nodeClock,
						);
					}),
			),
	},

	serviceChanges: {
		shows: (by, result) => {
			const changes = result.value;
			if (changes === undefined) return result;
			return andThen(
				listView(changes.Services, by.permissions, ({ Service }) => by.may(serviceRead, Service)),
				({ value, isPartial }) => withView(by, result, { value: { ...changes, Services: value }, isPartial }),
			);
		},
	},

	serviceSummaries: {
		shows: (by, result) =>
			andThen(
				viewOf(result.value, by.permissions, () => readableSummaries(by, result.value)),
				(view) => withView(by, result, view),
			),
	},

	nodeSummaries: {
		shows: (by, result) =>
			andThen(
				viewOf(result.value, by.permissions, () => readableNodeSummaries(by, result.value)),
				(view) => withView(by, result, view),
			),
	},

	nodeDump: {
		shows: (by, result, { filter = "" }) =>
			andThen(
				viewOf(result.value, by.permissions, () => readableNodes(by, result.value)),
				(view) =>
					withView(by, result, view, () => {
						if (filter === "") return true;
						const passes = by.deps.filters.nodeInfo(filter);
						return inSlices(
							someInSteps(result.value, (info) => readableInfo(by, info).isPartial && passes(info)),
							nodeClock,
						);
					}),
			),
	},

	nodeInfo: {
		shows: (by, result) => {
			if (result.value === undefined) return result;
			const { value, isPartial } = readableInfo(by, result.value);
			return withView<NodeInfoRecord | undefined>(by, result, {
				value: value === hidden ? undefined : value,
				isPartial,
			});
		},
	},

	catalogOverview: { needs: (by) => by.require(operatorRead) },
};

/** Recomputes the summaries from only those instances that the requester may read. */
function readableSummaries(
	by: Requester,
	summaries: readonly ServiceDigest[],
): MaybeLater<View<readonly ServiceDigest[]>> {
	const changedMs = changedMsIn(summaries, ({ Name }) => Name);
	const services = summaries.flatMap((summary) => [serviceDigests.sourceOf(summary) ?? []]);

	return andThen(readableServices(by, services), ({ value, isPartial }) =>
		isPartial
			? andThen(
					serviceDigests.all(value, ([first]) => changedMs(first?.service.service ?? "")),
					(readable) => ({ value: readable, isPartial }),
				)
			: { value: summaries, isPartial },
	);
}

/** Returns a function that looks up the time of the last change by name, in the unfiltered summaries. */
function changedMsIn<Summary extends { readonly ChangedAt?: string }>(
	summaries: readonly Summary[],
	nameOf: (summary: Summary) => string,
): (name: string) => number | undefined {
	const times = new Map(summaries.map((summary) => [nameOf(summary), summary.ChangedAt]));
	return (name) => {
		const time = times.get(name);
		return time === undefined ? undefined : Date.parse(time);
	};
}

function readableNodeSummaries(
	by: Requester,
	summaries: readonly BriefNodeSummary[],
): MaybeLater<View<readonly BriefNodeSummary[]>> {
	const changedMs = changedMsIn(summaries, ({ Node }) => Node);
	const nodes = summaries.flatMap((summary) => nodeDigests.sourceOf(summary) ?? []);

	return andThen(readableNodes(by, nodes), ({ value, isPartial }) =>
		isPartial
			? andThen(
					nodeDigests.all(value, ({ node }) => changedMs(node.node)),
					(readable) => ({ value: readable, isPartial }),
				)
			: { value: summaries, isPartial },
	);
}

type Services = readonly (readonly InstanceRecord[])[];

function* instancesOf(services: Services): Generator<InstanceRecord> {
	for (const instances of services) yield* instances;
}

/** Removes the instances that the requester may not read, and the services that are then empty. */
function readableServices(by: Requester, services: Services): MaybeLater<View<Services>> {
	const mayRead = mayReadInstance(by);
	const readable: (readonly InstanceRecord[])[] = [];
	// Views of long lists are built in time slices, so they may be promises.
	const later: Promise<void>[] = [];
	let isPartial = false;

	const visited = inSlices(
		forEachInSteps(services, (service) => {
			const at = readable.push([]) - 1;
			const made = andThen(listView(service, by.permissions, mayRead), (view) => {
				readable[at] = view.value;
				isPartial ||= view.isPartial;
			});
			if (made instanceof Promise) later.push(made);
		}),
		nodeClock,
	);

	const result = () =>
		isPartial
			? { value: Object.freeze(readable.filter(({ length }) => length > 0)), isPartial }
			: { value: services, isPartial };
	return andThen(visited, () => (later.length === 0 ? result() : Promise.all(later).then(result)));
}

function readableNodes(by: Requester, nodes: readonly NodeInfoRecord[]): MaybeLater<View<readonly NodeInfoRecord[]>> {
	const readable: NodeInfoRecord[] = [];
	let isPartial = false;

	const visited = inSlices(
		forEachInSteps(nodes, (info) => {
			const view = readableInfo(by, info);
			isPartial ||= view.isPartial;
			if (view.value !== hidden) readable.push(view.value);
		}),
		nodeClock,
	);

	return andThen(visited, () =>
		isPartial ? { value: Object.freeze(readable), isPartial } : { value: nodes, isPartial },
	);
}

/** Placeholder for a node that the requester may not read. It is an object because only objects can be cached. */
const hidden = { services: [], checks: [] } as unknown as NodeInfoRecord;

const infoViews = new WeakMap<NodeInfoRecord, WeakMap<Requester["permissions"], View<NodeInfoRecord>>>();

/**
 * Returns a node with only its readable services and checks, or `hiddenNode`. The result is cached until the node
 * changes.
 */
function readableInfo(by: Requester, info: NodeInfoRecord): View<NodeInfoRecord> {
	const byPermissions = infoViews.get(info) ?? new WeakMap<Requester["permissions"], View<NodeInfoRecord>>();
	infoViews.set(info, byPermissions);

	let view = byPermissions.get(by.permissions);
	if (view === undefined) {
		view = makeInfoView(by, info);
		byPermissions.set(by.permissions, view);
	}
	return view;
}

function makeInfoView(by: Requester, info: NodeInfoRecord): View<NodeInfoRecord> {
	if (!by.may(nodeRead, info.node.node)) return { value: hidden, isPartial: true };
	const services = info.services.filter(({ service }) => by.may(serviceRead, service));
	const checks = info.checks.filter(mayReadCheck(by));
	if (services.length === info.services.length && checks.length === info.checks.length) {
		return { value: info, isPartial: false };
	}
	return { value: Object.freeze({ node: info.node, services, checks }), isPartial: true };
}
