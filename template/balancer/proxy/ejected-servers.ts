import { type Server, takesRequests } from "../../haproxy/index.ts";

/**
 * The ejected instances of a route, by `serverSuffix`. The value is the evidence for the ejection, which is empty
 * during a trial.
 */
export type Ejected = ReadonlyMap<string, string>;

/** Returns the part of a server's name that identifies its instance. */
export function serverNameSuffix(serverName: string): string {
	return serverName.slice(serverName.lastIndexOf("."));
}

/**
 * Puts the servers of ejected instances into maintenance, so that open requests finish and sticky sessions move
 * elsewhere. At least half of the servers stay active, even if other instances have left since the ejection.
 */
export function withEjections(servers: readonly Server[], ejected: Ejected | undefined): readonly Server[] {
	if (ejected === undefined) return servers;

	const active = servers.filter(takesRequests);
	const excluded = active
		.filter(({ name }) => ejected.has(serverNameSuffix(name)))
		.slice(0, Math.floor(active.length / 2));
	return servers.map((server) => (excluded.includes(server) ? { ...server, state: "maint" } : server));
}

/** The state alone does not show an ejection, because `disco deploy` also puts servers into maintenance. */
export function isEjected({ name, state }: Server, ejected: Ejected | undefined): boolean {
	return state === "maint" && ejected?.has(serverNameSuffix(name)) === true;
}
