import { DiscoError } from "../../lib/errors.ts";
import { isNotListening } from "../../lib/haproxy/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { listeningFailure } from "../../lib/node/listening-failure.ts";

/** The running HAProxy, reached through its Runtime API socket in the data directory. */
export interface RunningProxy {
	ask(command: string): Promise<string>;
	/** Returns whether HAProxy has loaded this backend, or undefined until HAProxy has replied. */
	knowsBackend(name: string): boolean | undefined;
}

interface Listener {
	readonly frontend: string;
	readonly host: string;
	readonly port: number;
}

/**
 * Checks whether a port is free before it is added to the configuration of a running balancer, because HAProxy rejects
 * its whole configuration if it cannot bind one of its ports. A port that HAProxy itself already uses counts as free.
 */
export class FreePorts {
	readonly #proxy: RunningProxy;
	#results = new Map<string, { readonly listener: Listener; readonly problem: string | undefined }>();

	constructor(proxy: RunningProxy) {
		this.#proxy = proxy;
	}

	get free(): readonly Listener[] {
		return [...this.#results.values()].flatMap(({ listener, problem }) => (problem === undefined ? listener : []));
	}

	getProblem(frontend: string): string | undefined {
		return this.#results.get(frontend)?.problem;
	}

	/** Tests the ports that are not known to be free yet. Returns whether any result has changed. */
	async check(listeners: readonly Listener[]): Promise<boolean> {
		const before = this.#results;
		const results: typeof before = new Map();
		for (const listener of listeners) {
			const known = before.get(listener.frontend);
			const isFree = known?.listener.host === listener.host && known.problem === undefined;
			results.set(listener.frontend, isFree ? known : { listener, problem: await this.#findProblem(listener) });
		}

		this.#results = results;
		return JSON.stringify([...results]) !== JSON.stringify([...before]);
	}

	async #findProblem({ frontend, host, port }: Listener): Promise<string | undefined> {
		const failure = await listeningFailure(host, port);
		if (failure !== "EADDRINUSE") return failure && `${hostPort(host, port)} cannot be opened (${failure})`;

		const isUsedByProxy = await hasFrontend(this.#proxy, frontend);
		if (isUsedByProxy) return undefined;
		if (isUsedByProxy === undefined)
			return `${hostPort(host, port)} is in use, and HAProxy has not confirmed that it owns that port`;
		return `${hostPort(host, port)} is in use by another program; find it with "ss -ltnp sport = :${port}"`;
	}
}

/** Returns whether the running HAProxy has this frontend; undefined if HAProxy is running but has not replied. */
export async function hasFrontend(proxy: RunningProxy, frontend: string): Promise<boolean | undefined> {
	try {
		// The arguments select the statistics of all frontends.
		return (await proxy.ask("show stat -1 1 -1")).includes(`\n${frontend},`);
	} catch (error) {
		if (isNotListening(error)) return false;
		if (error instanceof DiscoError) return undefined;
		throw error;
	}
}
