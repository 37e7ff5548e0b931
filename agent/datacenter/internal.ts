import { inSlices, type MaybePromise } from "../../lib/async/in-slices.ts";
import { withoutPause } from "../../lib/async/steps.ts";
import {
	createOverviewCounter,
	type InternalEndpoints,
	nodeDigests,
	type Server,
	serviceDigests,
} from "../endpoints/index.ts";
import type { InstanceRecord, NodeInfoRecord, QueryResult } from "../state/index.ts";

/** Serves queries about the whole catalog from this server's state. */
export function internalEndpoints(server: Server): InternalEndpoints {
	const { store } = server;
	const buildOverview = createOverviewCounter();
	const summarizeServices = (services: readonly (readonly InstanceRecord[])[]) =>
		serviceDigests.all(services, ([first]) => store.lastChangedMs("service", first?.service.service ?? ""));
	const summarizeNodes = (nodes: readonly NodeInfoRecord[]) =>
		nodeDigests.all(nodes, ({ node }) => store.lastChangedMs("node", node.node));

	return {
		serviceDump: (options) => server.read(options, (watchSet) => inSlices(store.allServices(watchSet), server.clock)),
		serviceChanges: (since, options) =>
			server.read(options, (watchSet) => inSlices(store.serviceChanges(since, watchSet), server.clock)),
		serviceSummaries: (options) =>
			server.read(options, (watchSet) =>
				mapResult(inSlices(store.allServices(watchSet), server.clock), summarizeServices),
			),
		nodeDump: (options) => server.read(options, (watchSet) => inSlices(store.allNodes(watchSet), server.clock)),
		nodeSummaries: (options) =>
			server.read(options, (watchSet) => mapResult(inSlices(store.allNodes(watchSet), server.clock), summarizeNodes)),
		nodeInfo: (name, options) => server.read(options, (watchSet) => store.nodeInfo(name, watchSet)),
		catalogOverview: (options) =>
			server.read(options, async (watchSet) => {
				await inSlices(store.allServices(watchSet), server.clock);
				await inSlices(store.allNodes(watchSet), server.clock);

				// The two reads above may have seen different states, because they yield to the event loop. They have filled
				// the store's caches, though, so it is now cheap to repeat both without yielding, which gives a consistent
				// view.
				const { index, value } = withoutPause(store.allServices(watchSet));
				return { index, value: buildOverview(value, withoutPause(store.allNodes(watchSet)).value) };
			}),
	};
}

async function mapResult<Source, Digest>(
	source: MaybePromise<QueryResult<Source>>,
	summarize: (source: Source) => MaybePromise<Digest>,
): Promise<QueryResult<Digest>> {
	const { index, value } = await source;
	return { index, value: await summarize(value) };
}
