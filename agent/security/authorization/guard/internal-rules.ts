import { andThen, inSlices, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import { forEachInSteps, someInSteps } from "../../../../lib/async/steps.ts";
import { nodeClock } from "../../../../lib/node/index.ts";
import type { BriefNodeSummary } from "../../../../protocol/api/index.ts";
import { nodeDigests, type ServiceDigest, serviceDigests } from "../../../endpoints/index.ts";
import type { InstanceRecord, NodeInfoRecord } from "../../../state/index.ts";
import { mayReadCheck, mayReadInstance, withView } from "./filter-results.ts";
import { nodeRead, operatorRead, type Requester, serviceRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { cachedView, listView, type View } from "./views.ts";

/**
 * The authorization rules for the internal endpoints, which return overviews of the catalog, for example for the web
 * UI.
 */
export const internalRules: FamilyRules<"internal"> = {
	serviceDump: {
		redact: (requester, result, { filter = "" }) => {
			const hidesMatchingInstance = () => {
				if (filter === "") return true;
				const matchesFilter = requester.deps.filters.instance(filter);
				const mayRead = mayReadInstance(requester);
				return inSlices(
					someInSteps(allInstances(result.value), (each) => !mayRead(each) && matchesFilter(each)),
					nodeClock,
				);
			};

			return andThen(
				cachedView(result.value, requester.permissions, () => readableServices(requester, result.value)),
				(view) => withView(requester, result, view, hidesMatchingInstance),
			);
		},
	},

	serviceChanges: {
		redact: (requester, result) => {
			const changes = result.value;
			if (changes === undefined) return result;
			return andThen(
				listView(changes.Services, requester.permissions, ({ Service }) => requester.may(serviceRead, Service)),
				({ value, isPartial }) => withView(requester, result, { value: { ...changes, Services: value }, isPartial }),
			);
		},
	},

	serviceSummaries: {
		redact: (requester, result) =>
			andThen(
				cachedView(result.value, requester.permissions, () => readableServiceSummaries(requester, result.value)),
				(view) => withView(requester, result, view),
			),
	},

	nodeSummaries: {
		redact: (requester, result) =>
			andThen(
				cachedView(result.value, requester.permissions, () => readableNodeSummaries(requester, result.value)),
				(view) => withView(requester, result, view),
			),
	},

	nodeDump: {
		redact: (requester, result, { filter = "" }) => {
			const hidesMatchingNode = () => {
				if (filter === "") return true;
				const matchesFilter = requester.deps.filters.nodeInfo(filter);
				return inSlices(
					someInSteps(result.value, (info) => readableInfo(requester, info).isPartial && matchesFilter(info)),
					nodeClock,
				);
			};

			return andThen(
				cachedView(result.value, requester.permissions, () => readableNodes(requester, result.value)),
				(view) => withView(requester, result, view, hidesMatchingNode),
			);
		},
	},

	nodeInfo: {
		redact: (requester, result) => {
			if (result.value === undefined) return result;
			const { value, isPartial } = readableInfo(requester, result.value);
			return withView<NodeInfoRecord | undefined>(requester, result, {
				value: value === hiddenNode ? undefined : value,
				isPartial,
			});
		},
	},

	catalogOverview: { authorize: (requester) => requester.require(operatorRead) },
};

/**
 * Recomputes the service summaries from only those instances that the requester may read, so that their counts do not
 * reveal hidden instances.
 */
function readableServiceSummaries(
	requester: Requester,
	summaries: readonly ServiceDigest[],
): MaybePromise<View<readonly ServiceDigest[]>> {
	const findChangeTimeMs = createChangeTimeLookup(summaries, ({ Name }) => Name);
	// Recover the instances that each summary was computed from.
	const services = summaries.flatMap((summary) => [serviceDigests.sourceOf(summary) ?? []]);

	return andThen(readableServices(requester, services), ({ value, isPartial }) =>
		isPartial
			? andThen(
					serviceDigests.all(value, ([first]) => findChangeTimeMs(first?.service.service ?? "")),
					(readable) => ({ value: readable, isPartial }),
				)
			: { value: summaries, isPartial },
	);
}

/**
 * Returns a function that looks up, by name, when a service or node last changed. The recomputed summaries take this
 * time from the original ones.
 */
function createChangeTimeLookup<Summary extends { readonly ChangedAt?: string }>(
	summaries: readonly Summary[],
	nameOf: (summary: Summary) => string,
): (name: string) => number | undefined {
	const times = new Map(summaries.map((summary) => [nameOf(summary), summary.ChangedAt]));
	return (name) => {
		const time = times.get(name);
		return time === undefined ? undefined : Date.parse(time);
	};
}

/** Like `readableServiceSummaries`, for node summaries. */
function readableNodeSummaries(
	requester: Requester,
	summaries: readonly BriefNodeSummary[],
): MaybePromise<View<readonly BriefNodeSummary[]>> {
	const findChangeTimeMs = createChangeTimeLookup(summaries, ({ Node }) => Node);
	const nodes = summaries.flatMap((summary) => nodeDigests.sourceOf(summary) ?? []);

	return andThen(readableNodes(requester, nodes), ({ value, isPartial }) =>
		isPartial
			? andThen(
					nodeDigests.all(value, ({ node }) => findChangeTimeMs(node.node)),
					(readable) => ({ value: readable, isPartial }),
				)
			: { value: summaries, isPartial },
	);
}

/** A list of services, each represented by its instances. */
type Services = readonly (readonly InstanceRecord[])[];

function* allInstances(services: Services): Generator<InstanceRecord> {
	for (const instances of services) yield* instances;
}

/** Removes the instances that the requester may not read, and the services that are then empty. */
function readableServices(requester: Requester, services: Services): MaybePromise<View<Services>> {
	const mayRead = mayReadInstance(requester);
	const readable: (readonly InstanceRecord[])[] = [];
	// Views of long lists are built in time slices, so they may be promises.
	const pending: Promise<void>[] = [];
	let isPartial = false;

	const visited = inSlices(
		forEachInSteps(services, (service) => {
			// Reserve the service's position now, so that the order is preserved even if its view is computed later.
			const at = readable.push([]) - 1;
			const stored = andThen(listView(service, requester.permissions, mayRead), (view) => {
				readable[at] = view.value;
				isPartial ||= view.isPartial;
			});
			if (stored instanceof Promise) pending.push(stored);
		}),
		nodeClock,
	);

	const buildView = () =>
		isPartial
			? { value: Object.freeze(readable.filter(({ length }) => length > 0)), isPartial }
			: { value: services, isPartial };
	return andThen(visited, () => (pending.length === 0 ? buildView() : Promise.all(pending).then(buildView)));
}

function readableNodes(
	requester: Requester,
	nodes: readonly NodeInfoRecord[],
): MaybePromise<View<readonly NodeInfoRecord[]>> {
	const readable: NodeInfoRecord[] = [];
	let isPartial = false;

	const visited = inSlices(
		forEachInSteps(nodes, (info) => {
			const view = readableInfo(requester, info);
			isPartial ||= view.isPartial;
			if (view.value !== hiddenNode) readable.push(view.value);
		}),
		nodeClock,
	);

	return andThen(visited, () =>
		isPartial ? { value: Object.freeze(readable), isPartial } : { value: nodes, isPartial },
	);
}

/**
 * Placeholder for a node that the requester may not read. It is used instead of undefined so that every cached view
 * holds an object.
 */
const hiddenNode = { services: [], checks: [] } as unknown as NodeInfoRecord;

/** Caches the results of `readableInfo`, by node and then by permissions. */
const infoViews = new WeakMap<NodeInfoRecord, WeakMap<Requester["permissions"], View<NodeInfoRecord>>>();

/**
 * Returns a node with only its readable services and checks, or `hiddenNode`. The result is cached until the node
 * changes.
 */
function readableInfo(requester: Requester, info: NodeInfoRecord): View<NodeInfoRecord> {
	const byPermissions = infoViews.get(info) ?? new WeakMap<Requester["permissions"], View<NodeInfoRecord>>();
	infoViews.set(info, byPermissions);

	let view = byPermissions.get(requester.permissions);
	if (view === undefined) {
		view = makeInfoView(requester, info);
		byPermissions.set(requester.permissions, view);
	}
	return view;
}

function makeInfoView(requester: Requester, info: NodeInfoRecord): View<NodeInfoRecord> {
	if (!requester.may(nodeRead, info.node.node)) return { value: hiddenNode, isPartial: true };
	const services = info.services.filter(({ service }) => requester.may(serviceRead, service));
	const checks = info.checks.filter(mayReadCheck(requester));
	if (services.length === info.services.length && checks.length === info.checks.length) {
		return { value: info, isPartial: false };
	}
	return { value: Object.freeze({ node: info.node, services, checks }), isPartial: true };
}
