import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { MetricFamily } from "../../lib/metrics/index.ts";
import { type Page, plainPage, type StatusServer, serveStatus } from "../../protocol/tools/status-server.ts";
import { parseStatusAddress } from "../options.ts";
import type { Overview } from "../reconcile/types.ts";
import { buildRegistratorMetrics } from "./metrics.ts";
import { type CountName, countDescriptions, type SyncStatus } from "./status.ts";

/** Everything that the status server reports on. */
export interface StatusServerOptions {
	readonly logger: Logger;
	readonly version: string;
	/** Address of the registry, without secrets. */
	readonly registry: string;
	readonly sources: readonly StatusSource[];
}

/** A source of containers, such as a Docker engine or a Compose file. */
export interface StatusSource {
	/** The owner name, which is the first part of the IDs of this source's services. */
	readonly owner: string;
	/** Address of the source, without secrets. */
	readonly address: string;
	readonly status: SyncStatus;
	/** Returns whether the source is responding. Called for `/ready`. */
	readonly isResponding: () => Promise<boolean>;
	/** Returns the reconciler's state, or undefined until both Docker and the registry have been reached. */
	readonly overview: () => Overview | undefined;
}

/**
 * Starts the status server, which is read-only and exposes no secrets. Error: `HTTP_LISTEN`.
 *
 * - `/health`: the process is running.
 * - `/ready`: the containers have been listed and inspected, Docker's events arrive, and the registry is reachable.
 * - `/metrics`: Prometheus metrics.
 * - `/state`: containers and services as JSON.
 */
export async function startStatusServer(address: string, options: StatusServerOptions): Promise<StatusServer> {
	const { host, port } = parseStatusAddress(address);

	return serveStatus({
		host,
		port,
		logger: options.logger,
		page: (path) => renderPage(path, options),
		metrics: () => collectSourceMetrics(options.sources),
		listenError: (error) =>
			new DiscoError("HTTP_LISTEN", `-http: cannot listen on ${host}:${port}: ${errorMessage(error)}`),
	});
}

async function renderPage(path: string, options: StatusServerOptions): Promise<Page> {
	switch (path) {
		case "/health":
			return plainPage(200, "ok\n");
		case "/ready": {
			const reasonsBySource = await Promise.all(options.sources.map(notReadyReasons));
			const reasons = [...new Set(reasonsBySource.flat())];
			return reasons.length === 0 ? plainPage(200, "ready\n") : plainPage(503, `${reasons.join("\n")}\n`);
		}
		case "/state":
			return {
				status: 200,
				type: "application/json",
				body: `${JSON.stringify(describeState(options), undefined, 2)}\n`,
			};
		default:
			return plainPage(404, "not found; use /health, /ready, /metrics or /state\n");
	}
}

async function notReadyReasons({ status, isResponding, address }: StatusSource): Promise<string[]> {
	const { dockerConnected, dockerListed, registryReachable } = status;
	const reasons: string[] = [];

	if (!dockerConnected) reasons.push(`not connected to ${address}`);
	else if (!(await isResponding())) reasons.push(`${address} is not responding`);
	if (!dockerListed) reasons.push("the containers have not been listed yet");
	if (status.uninspected.size > 0) reasons.push("a running container cannot be inspected");
	if (!registryReachable) reasons.push("the registry cannot be reached");
	return reasons;
}

function describeState({ version, registry, sources }: StatusServerOptions) {
	return {
		version,
		sources: sources.map(({ owner, address, status }) => ({
			owner,
			address,
			connected: status.dockerConnected,
			listed: status.dockerListed,
		})),
		registry: { address: registry, reachable: sources.every(({ status }) => status.registryReachable) },
		...mergeOverviews(sources),
		counts: sumCounts(sources),
	};
}

/** Lists the containers of each source by name, and its services by ID. */
function mergeOverviews(sources: StatusServerOptions["sources"]): Overview {
	const overviews = sources.flatMap(({ overview }) => overview() ?? []);
	return {
		containers: overviews.flatMap(({ containers }) => [...containers].sort((a, b) => (a.name < b.name ? -1 : 1))),
		services: overviews.flatMap(({ services }) => [...services].sort((a, b) => (a.id < b.id ? -1 : 1))),
	};
}

function sumCounts(sources: StatusServerOptions["sources"]): Record<CountName, number> {
	const sum = (name: CountName) => sources.reduce((total, { status }) => total + status.counts[name], 0);
	const totals = Object.keys(countDescriptions).map((name) => [name, sum(name as CountName)]);
	return Object.fromEntries(totals) as Record<CountName, number>;
}

/** Returns the current metrics of all sources. */
export function collectSourceMetrics(sources: StatusServerOptions["sources"]): readonly MetricFamily[] {
	return buildRegistratorMetrics(
		sources.map(({ status }) => status),
		mergeOverviews(sources),
		sumCounts(sources),
	);
}
