import type {
	BriefNodeSummary,
	BriefServiceSummary,
	CatalogOverview,
	NodeSummary,
	SearchResults,
	ServiceSummary,
} from "../protocol/api/index.ts";
import { type ReadOptions, type ReadResult, read, readOptional } from "./http/read.ts";
import { type Requester, v1 } from "./http/request.ts";

/** `/v1/internal/ui`: summaries of the whole catalog, for status pages. */
export interface SummariesClient {
	services(options?: ReadOptions): Promise<ReadResult<readonly ServiceSummary[]>>;
	/** Returns the number of healthy instances of each service. Specific to disco. */
	briefServices(options?: ReadOptions): Promise<ReadResult<readonly BriefServiceSummary[]>>;
	/** Lists nodes with their services and checks. */
	nodes(options?: ReadOptions): Promise<ReadResult<readonly NodeSummary[]>>;
	/** Returns the state of each node and the number of its services. Specific to disco. */
	briefNodes(options?: ReadOptions): Promise<ReadResult<readonly BriefNodeSummary[]>>;
	/** Returns undefined for an unknown node. */
	node(name: string, options?: ReadOptions): Promise<ReadResult<NodeSummary | undefined>>;
	/** Counts nodes, instances and checks by their health. */
	overview(options?: ReadOptions): Promise<ReadResult<CatalogOverview>>;
	/** Returns the best matches of each kind for a search term, such as a name or an address. Specific to disco. */
	search(text: string, options?: ReadOptions): Promise<ReadResult<SearchResults>>;
}

export function createSummariesClient(requester: Requester): SummariesClient {
	const uiPath = (...rest: string[]) => v1("internal", "ui", ...rest);
	return {
		services: (options) => read(requester, uiPath("services"), options),
		briefServices: (options) => read(requester, uiPath("services"), options, { brief: true }),
		nodes: (options) => read(requester, uiPath("nodes"), options),
		briefNodes: (options) => read(requester, uiPath("nodes"), options, { brief: true }),
		node: (name, options) => readOptional(requester, uiPath("node", name), options),
		overview: (options) => read(requester, uiPath("catalog-overview"), options),
		search: (text, options) => read(requester, v1("disco", "search"), options, { q: text }),
	};
}
