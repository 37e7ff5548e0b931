import type { ServiceEntry } from "../../protocol/api/index.ts";

/** The address of one instance of a service. */
export interface Instance {
	readonly id: string;
	readonly host: string;
	readonly port: number;
}

/**
 * Chooses the instance whose address goes into the variables. The previous choice is kept while it is healthy, so that
 * a new instance does not cause a restart; otherwise the one with the lowest ID is used. Returns undefined if there are
 * no instances.
 */
export function chooseInstance(entries: readonly ServiceEntry[], previous: Instance | undefined): Instance | undefined {
	const instances = entries
		.map(({ Node, Service }) => ({
			id: `${Node.Node}/${Service.ID}`,
			host: Service.Address === "" ? Node.Address : Service.Address,
			port: Service.Port,
		}))
		.sort((a, b) => (a.id < b.id ? -1 : 1));
	return instances.find(({ id }) => id === previous?.id) ?? instances[0];
}

/**
 * Returns the seven variables that Kubernetes sets in containers for a service. For `redis-master` at 10.0.0.11:6379
 * these are `REDIS_MASTER_SERVICE_HOST`, `REDIS_MASTER_SERVICE_PORT`, `REDIS_MASTER_PORT` (`tcp://10.0.0.11:6379`),
 * `REDIS_MASTER_PORT_6379_TCP` and its `_PROTO`, `_PORT` and `_ADDR` variants.
 */
export function serviceLinks(service: string, { host, port }: Instance): readonly (readonly [string, string])[] {
	const name = service.replace(/[^A-Za-z0-9_]/g, "_").toUpperCase();
	const url = `tcp://${host.includes(":") ? `[${host}]` : host}:${port}`;
	const portName = `${name}_PORT_${port}_TCP`;

	return [
		[`${name}_SERVICE_HOST`, host],
		[`${name}_SERVICE_PORT`, String(port)],
		[`${name}_PORT`, url],
		[portName, url],
		[`${portName}_PROTO`, "tcp"],
		[`${portName}_PORT`, String(port)],
		[`${portName}_ADDR`, host],
	];
}
