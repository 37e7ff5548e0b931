import { isDeepStrictEqual } from "node:util";
import { Backoff } from "../../lib/async/backoff.ts";
import { groupBy } from "../../lib/collections/group-by.ts";
import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { isNotListening, readSessions } from "../../lib/haproxy/index.ts";
import {
	type ContainerService,
	containerKey,
	type LocalContainers,
} from "../../protocol/catalog/container-instances.ts";
import { readServerRows } from "./server-rows.ts";

type SendCommand = (command: string) => Promise<string>;

/** A request that is connecting to a container that has gone. */
interface Connecting {
	readonly backend: string;
	/** False between two attempts. */
	readonly isAttempting: boolean;
	/** Whether the attempt times out within a second, and so before the kernel repeats its SYN. */
	readonly timesOutFirst: boolean;
	/** Whether its server is disabled. */
	readonly isDisabled: boolean;
	/** Whether link.ctmpl has marked it as an upload, which cannot be handed back to the other machine. */
	readonly isUpload: boolean;
}
type Ends = (request: Connecting) => boolean;
type WhenDisabled = (endpoints: ReadonlySet<string>) => Promise<void>;

/** No request retries a server for longer than this after its container has gone, because the hold time is limited. */
const rememberMs = 900_000;
/** The current worker has given up on a disabled server after this time. */
const connectingMs = 30_000;
const retryDelay = { firstMs: 50, maxMs: 1_000 };
/**
 * A busy machine needs 20 ms for each connection to HAProxy, so commands are chained. The master cannot forward a
 * chain.
 */
const chainMax = 100;
const attemptsMax = 8;
const timeoutMs = 2_000;

export interface ReusedAddressesDependencies {
	readonly clock: Clock;
	/** In a cluster, requests also arrive through the mTLS link, and some attempts last four seconds. */
	readonly isCluster: boolean;
	/** Sends a command to the current worker. Errors: those of `HaproxyClient`. */
	readonly sendCommand: (command: string, timeoutMs: number) => Promise<string>;
	/** Returns a sender for each worker that was replaced. Errors: those of `HaproxyClient`. */
	readonly previousWorkers: (timeoutMs: number) => Promise<readonly SendCommand[]>;
	readonly log: (line: string) => void;
}

/**
 * Ends the requests that are still connecting to a container that has gone, because Docker gives its address to the
 * next container. Disabling the server does not stop them, because the kernel keeps repeating the SYN.
 *
 * HAProxy does not retry a request that was shut down, so most are left to time out, which they do before their second
 * SYN, and are then retried elsewhere. The others end when another container starts, or immediately after a crash in a
 * cluster. Requests that have reached a container are never affected.
 */
export class ReusedAddresses {
	readonly #dependencies: ReusedAddressesDependencies;
	readonly #whenDisabled: WhenDisabled;
	readonly #closing = new AbortController();
	/** The last service at each endpoint (`ADDRESS:PORT`), and since when it has been gone. */
	#owners: ReadonlyMap<string, { readonly service: ContainerService; readonly goneSinceMs?: number }> = new Map();
	/** The last sweep of the current and of the previous workers. */
	readonly #sweeps = { current: Promise.resolve(), previous: Promise.resolve() };

	/** `whenDisabled` resolves once the current worker begins no more attempts to these endpoints. */
	constructor(dependencies: ReusedAddressesDependencies, whenDisabled: WhenDisabled) {
		this.#whenDisabled = whenDisabled;
		this.#dependencies = dependencies;
	}

	containersChanged({ services, callers = [] }: Pick<LocalContainers, "services" | "callers">): void {
		const nowMs = this.#dependencies.clock.monotonicMs();
		const endpointOf = ({ address, port }: ContainerService) => `${address}:${port}`;
		const current = groupBy(services, endpointOf);
		const nameByAddress = new Map(callers.flatMap(({ name, addresses }) => addresses.map((each) => [each, name])));

		const owners = new Map<string, { service: ContainerService; goneSinceMs?: number }>();
		const [reused, crashed] = [new Set<string>(), new Set<string>()];
		for (const [endpoint, { service, goneSinceMs }] of this.#owners) {
			const successors = current.get(endpoint) ?? [];
			if (successors.some((successor) => hasSameRoutes(successor, service))) continue;

			const holder = nameByAddress.get(service.address);
			if (successors.length > 0 || (holder !== undefined && holder !== containerName(service))) reused.add(endpoint);
			else if (goneSinceMs === undefined) {
				owners.set(endpoint, { service, goneSinceMs: nowMs });
				// A container that stops in an orderly way drains first.
				if (service.status !== "maintenance") crashed.add(endpoint);
			} else if (nowMs < goneSinceMs + rememberMs) owners.set(endpoint, { service, goneSinceMs });
		}

		for (const service of services) owners.set(endpointOf(service), { service });
		this.#owners = owners;
		if (reused.size > 0) this.#endRequests(reused, "all");
		if (crashed.size > 0 && this.#dependencies.isCluster) this.#endRequests(crashed, "attempts");
	}

	/**
	 * Called before a container starts. Docker reports its address only later, when it may already be listening, so the
	 * attempts to all recently freed addresses end now.
	 */
	containerAttaching(name: string | undefined): void {
		const nowMs = this.#dependencies.clock.monotonicMs();
		const freed = [...this.#owners].flatMap(([endpoint, { service, goneSinceMs = -Infinity }]) => {
			const isRestart = name !== undefined && name.toLowerCase() === containerName(service);
			return nowMs < goneSinceMs + connectingMs && !isRestart ? endpoint : [];
		});
		if (freed.length > 0) this.#endRequests(new Set(freed), "attempts");
	}

	close(): void {
		this.#closing.abort();
	}

	/** Ends the attempts that are in progress. With `all`, it also ends those that would begin another. */
	#endRequests(endpoints: ReadonlySet<string>, scope: "attempts" | "all"): void {
		const { sendCommand, previousWorkers } = this.#dependencies;
		const sendToCurrent = (command: string) => sendCommand(command, timeoutMs);
		const endsInCurrent: Ends = (request) => {
			if (staysWithServer(request)) return request.isAttempting || scope === "all";
			return request.isAttempting && !request.timesOutFirst;
		};
		// A worker that was replaced before the server was disabled would begin another attempt.
		const endsInPrevious: Ends = (request) => !request.isDisabled || endsInCurrent(request);

		const endInCurrent = () => endConnecting(sendToCurrent, endpoints, endsInCurrent, chainMax);
		const endInPrevious = async () => {
			const workers = await previousWorkers(timeoutMs);
			const counts = await Promise.all(workers.map((send) => endConnecting(send, endpoints, endsInPrevious, 1)));
			return counts.reduce((sum, count) => sum + count, 0);
		};

		// Sweeps must not overlap, because HAProxy gives the pointer of a stream that one has ended to another request.
		const sweeps = this.#sweeps;
		const sweepPrevious = () => {
			sweeps.previous = sweeps.previous.then(() => this.#retry(endInPrevious));
		};
		sweepPrevious();
		sweeps.current = sweeps.current.then(async () => {
			await this.#whenDisabled(endpoints);
			await this.#retry(endInCurrent);
			// A reload may have replaced the worker since the previous ones were listed.
			sweepPrevious();
		});
	}

	/** Repeats `end` until it succeeds, because a reload can cut off a command, and logs the result. */
	async #retry(end: () => Promise<number>): Promise<void> {
		const { clock, log } = this.#dependencies;
		const { signal } = this.#closing;
		const backoff = new Backoff(retryDelay);

		for (let attempt = 1; !signal.aborted; attempt++, await backoff.wait(clock, signal)) {
			try {
				const count = await end();
				if (count > 0) log(`ended ${count} requests that were still connecting to a stopped container`);
				return;
			} catch (error) {
				if (attempt < attemptsMax) continue;
				// An HAProxy that is not running has no requests.
				if (!isNotListening(error)) log(`failed to end the requests for a stopped container: ${errorMessage(error)}`);
				return;
			}
		}
	}
}

/** These requests name their server, and may already have chosen it for the next attempt. Others choose again. */
function staysWithServer({ backend, isUpload }: Connecting): boolean {
	return backend === "link_tcp" || (backend === "link_http" && isUpload);
}

function containerName({ meta }: ContainerService): string | undefined {
	return meta[containerKey]?.split(":").at(-1)?.toLowerCase();
}

function hasSameRoutes(one: ContainerService, other: ContainerService): boolean {
	const labels = ({ name, tags, meta }: ContainerService) => [name, tags, { ...meta, [containerKey]: "" }];
	return isDeepStrictEqual(labels(one), labels(other));
}

/** Shuts down one worker's streams that would still connect to these endpoints, and returns their number. */
async function endConnecting(
	send: SendCommand,
	endpoints: ReadonlySet<string>,
	ends: Ends,
	commandsPerLine: number,
): Promise<number> {
	const { rows } = await readServerRows(send);
	const servers = new Map(
		rows.filter(({ endpoint }) => endpoints.has(endpoint)).map((row) => [`${row.backend}/${row.server}`, row]),
	);
	if (servers.size === 0) return 0;

	const streams = (await readSessions(send)).filter((stream) => {
		const { isConnecting, backend, server, serverState } = stream;
		const row = servers.get(`${backend}/${server}`);
		if (!isConnecting || row === undefined) return false;

		const [isAttempting, timesOutFirst] = [serverState === "CON", !stream.canConnectForASecond];
		return ends({ backend, isAttempting, timesOutFirst, isDisabled: row.isDisabled, isUpload: stream.isNiced });
	});

	const commands = streams.map(({ pointer }) => `shutdown session ${pointer}`);
	while (commands.length > 0) await send(commands.splice(0, commandsPerLine).join("; "));
	return streams.length;
}
