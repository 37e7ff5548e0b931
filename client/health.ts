import type { CheckStatus, HealthCheck, ServiceEntry, ServiceInstances } from "../protocol/api/index.ts";
import { type ReadOptions, type ReadResult, read, readOptional } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";

export interface HealthServiceOptions extends ReadOptions {
	/** Only instances that have all of these tags. */
	readonly tags?: readonly string[];
	/** Only instances whose checks all pass. */
	readonly passing?: boolean;
	/** disco only: shortens each check to the reason of its failure, and sets `Starting` if it has no result yet. */
	readonly brief?: boolean;
	/** disco only: sets `Starting` in each check that has no result yet. */
	readonly starting?: boolean;
}

/** `/v1/health`: checks, and services with their checks. */
export interface HealthClient {
	/** Lists the checks of a node and of its services. */
	node(name: string, options?: ReadOptions): Promise<ReadResult<readonly HealthCheck[]>>;
	/** Lists the checks of all instances of a service. */
	checks(service: string, options?: ReadOptions): Promise<ReadResult<readonly HealthCheck[]>>;
	service(name: string, options?: HealthServiceOptions): Promise<ReadResult<readonly ServiceEntry[]>>;
	/**
	 * disco only: lists the instances of up to 64 services, in the same order as `names`. This is never a blocking query.
	 */
	services(
		names: readonly string[],
		options?: CallOptions & Pick<HealthServiceOptions, "consistency" | "passing">,
	): Promise<ReadResult<readonly ServiceInstances[]>>;
	/** Lists the mesh proxies of a service. Returns undefined if the agent has no mesh. */
	connect(name: string, options?: HealthServiceOptions): Promise<ReadResult<readonly ServiceEntry[] | undefined>>;
	/** Returns all checks in this state. */
	state(state: CheckStatus | "any", options?: ReadOptions): Promise<ReadResult<readonly HealthCheck[]>>;
}

export function createHealthClient(requester: Requester): HealthClient {
	return {
		node: (name, options) => read(requester, v1("health", "node", name), options),
		checks: (service, options) => read(requester, v1("health", "checks", service), options),
		service: (name, options = {}) => read(requester, v1("health", "service", name), options, instancesQuery(options)),
		services: (names, options = {}) =>
			read(requester, v1("disco", "instances"), options, { service: names, ...instancesQuery(options) }),
		connect: (name, options = {}) =>
			readOptional(requester, v1("health", "connect", name), options, instancesQuery(options)),
		state: (state, options) => read(requester, v1("health", "state", state), options),
	};
}

/**
 * Builds the query for listing instances. Like Consul's clients, it sends `passing=1` and not a bare `passing`, because
 * some proxies look for exactly that text.
 */
function instancesQuery({ tags, passing, brief, starting }: HealthServiceOptions) {
	const flag = (isSet: boolean | undefined) => (isSet === true ? 1 : undefined);
	return { tag: tags, passing: flag(passing), brief: flag(brief), starting: flag(starting) };
}
