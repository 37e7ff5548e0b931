import { type Server, takesRequests } from "../../template/haproxy/index.ts";

/**
 * The instances of a route that outlier ejection has taken out of rotation because they fail, by the suffix of their
 * server names. Each value describes the evidence for the ejection. It is empty if the instance is only ejected as a
 * trial.
 */
export type Ejected = ReadonlyMap<string, string>;

/** Returns the part of a server's name that identifies its instance. */
export function serverNameSuffix(serverName: string): string {
	return serverName.slice(serverName.lastIndexOf("."));
}

/**
 * Puts the servers of ejected instances into maintenance, so that open requests finish and sticky sessions move
 * elsewhere. It ejects at most half of the active servers, even if other instances have left since the ejection was
 * decided.
 */
export function withEjections(servers: readonly Server[], ejected: Ejected | undefined): readonly Server[] {
	if (ejected === undefined) return servers;

	const active = servers.filter(takesRequests);
	const excluded = active
		.filter(({ name }) => ejected.has(serverNameSuffix(name)))
		.slice(0, Math.floor(active.length / 2));
	return servers.map((server) => (excluded.includes(server) ? { ...server, state: "maint" } : server));
}

/**
 * Returns whether a server is in maintenance because it was ejected. Its state alone does not show that, because
 * `disco deploy` also puts servers into maintenance.
 */
export function isEjected({ name, state }: Server, ejected: Ejected | undefined): boolean {
	return state === "maint" && ejected?.has(serverNameSuffix(name)) === true;
}
