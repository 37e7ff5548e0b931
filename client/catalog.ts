import type {
	CatalogDeregistration,
	CatalogRegistration,
	CatalogServiceEntry,
	NodeRecord,
	ServiceChanges,
	ServiceRecord,
} from "../protocol/api/index.ts";
import { type ReadOptions, type ReadResult, read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { write } from "./http/write.ts";

/** A node with its services by ID. */
export interface CatalogNode {
	readonly Node: NodeRecord;
	readonly Services: Readonly<Record<string, ServiceRecord>>;
}

/** A node with its services as a list. */
export interface CatalogNodeServices {
	/** Null if the node does not exist. */
	readonly Node: NodeRecord | null;
	readonly Services: readonly ServiceRecord[] | null;
}

/** `/v1/catalog`: nodes and services of all agents. */
export interface CatalogClient {
	/** Lists the names of all datacenters, nearest first. */
	datacenters(options?: CallOptions): Promise<readonly string[]>;
	nodes(options?: ReadOptions): Promise<ReadResult<readonly NodeRecord[]>>;
	/** Returns the names of all services with their tags. */
	services(options?: ReadOptions): Promise<ReadResult<Readonly<Record<string, readonly string[]>>>>;
	/** disco only: lists the services that have changed since `index`, or every service if `all` is set. */
	serviceChanges(options?: ReadOptions & { readonly all?: boolean }): Promise<ReadResult<ServiceChanges>>;
	/**
	 * Lists the instances of a service, including unhealthy ones. `tags` selects the instances that have all of these
	 * tags.
	 */
	service(
		name: string,
		options?: ReadOptions & { readonly tags?: readonly string[] },
	): Promise<ReadResult<readonly CatalogServiceEntry[]>>;
	/** Returns a node with its services, or undefined if it does not exist. */
	node(name: string, options?: ReadOptions): Promise<ReadResult<CatalogNode | undefined>>;
	/** Like `node`, but returns the services as a list, so that `filter` can be applied to them. */
	nodeServices(name: string, options?: ReadOptions): Promise<ReadResult<CatalogNodeServices>>;
	register(registration: CatalogRegistration, options?: CallOptions): Promise<void>;
	deregister(deregistration: CatalogDeregistration, options?: CallOptions): Promise<void>;
}

export function createCatalogClient(requester: Requester): CatalogClient {
	return {
		datacenters: async (options = {}) =>
			(await read<readonly string[]>(requester, v1("catalog", "datacenters"), options)).value,
		nodes: (options) => read(requester, v1("catalog", "nodes"), options),
		services: (options) => read(requester, v1("catalog", "services"), options),
		serviceChanges: (options = {}) => read(requester, v1("disco", "service-changes"), options, { all: options.all }),
		service: (name, options = {}) => read(requester, v1("catalog", "service", name), options, { tag: options.tags }),
		async node(name, options) {
			const response = await read<CatalogNode | null>(requester, v1("catalog", "node", name), options);
			return { ...response, value: response.value ?? undefined };
		},
		nodeServices: (name, options) => read(requester, v1("catalog", "node-services", name), options),
		register: (json, options) => write(requester, v1("catalog", "register"), options, { json }),
		deregister: (json, options) => write(requester, v1("catalog", "deregister"), options, { json }),
	};
}
