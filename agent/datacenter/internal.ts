import {
	createOverview,
	type InternalEndpoints,
	nodeDigests,
	type Server,
	serviceDigests,
} from "../endpoints/index.ts";
import type { InstanceRecord, MaybeLater, NodeInfoRecord, QueryResult } from "../state/index.ts";

/** Answers questions about the whole catalog from this server's state. */
export function internalEndpoints(server: Server): InternalEndpoints {
	const { store } = server;
	const overviewOf = createOverview();
	const servicesOf = (services: readonly (readonly InstanceRecord[])[]) =>
		serviceDigests.all(services, ([first]) => store.lastChangedMs("service", first?.service.service ?? ""));
	const nodesOf = (nodes: readonly NodeInfoRecord[]) =>
		nodeDigests.all(nodes, ({ node }) => store.lastChangedMs("node", node.node));
	return {
		serviceDump: (options) => server.read(options, (watchSet) => store.allServicesInSlices(watchSet)),
		serviceSummaries: (options) =>
			server.read(options, (watchSet) => summarized(store.allServicesInSlices(watchSet), servicesOf)),
		nodeDump: (options) => server.read(options, (watchSet) => store.allNodesInSlices(watchSet)),
		nodeSummaries: (options) =>
			server.read(options, (watchSet) => summarized(store.allNodesInSlices(watchSet), nodesOf)),
		nodeInfo: (name, options) => server.read(options, (watchSet) => store.nodeInfo(name, watchSet)),
		catalogOverview: (options) =>
			server.read(options, async (watchSet) => {
				await store.allServicesInSlices(watchSet);
				await store.allNodesInSlices(watchSet);
				// Both are quick now, and belong to the same state.
				const { index, value } = store.allServices(watchSet);
				return { index, value: overviewOf(value, store.allNodes(watchSet).value) };
			}),
	};
}

async function summarized<Source, Digest>(
	source: MaybeLater<QueryResult<Source>>,
	digestsOf: (source: Source) => MaybeLater<Digest>,
): Promise<QueryResult<Digest>> {
	const { index, value } = await source;
	return { index, value: await digestsOf(value) };
}
