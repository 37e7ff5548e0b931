// Serves DNS and the HTTP API to containers, on Docker's gateway address, if `DISCO_FOR_CONTAINERS` requests them.

import { getServers } from "node:dns";
import { memoizeByObject } from "../../lib/collections/memoize.ts";
import type { Address, Clock } from "../../lib/env/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { createBridgeCheck } from "../../lib/node/bridges.ts";
import { forContainersError, readForContainers } from "../../protocol/for-containers.ts";
import { type DnsConfig, parseRecursor } from "../config/index.ts";
import { createDnsServer, type DnsServerDependencies } from "../dns/index.ts";
import type { HttpListenAddress } from "../http/index.ts";
import type { AgentContext } from "./agent-context.ts";

const dnsPort = 53;
const httpPort = 8500;
/**
 * How long the kernel's routing table is cached. Docker takes longer than this to start the first container on a new
 * network, so the cache never causes that container to be rejected.
 */
const routesAgeMsMax = 100;

/**
 * Returns the additional address on which the HTTP API serves containers, or an empty list. Fails with
 * `OPTION_INVALID`.
 */
export function containerHttpAddresses({ config, clock }: AgentContext): readonly HttpListenAddress[] {
	const requested = readForContainers(process.env);
	if (requested?.http !== true) return [];

	if (!config.acl.enabled || config.acl.defaultPolicy !== "deny")
		throw forContainersError(
			"http requires access control that denies by default; otherwise any container could change anything",
		);

	const { addresses, port } = config.http;
	const coversGateway = (host: string) => [requested.gateway, "0.0.0.0", "::"].includes(host);
	if (port === httpPort && addresses.some(coversGateway))
		throw forContainersError(
			`the API already listens on ${requested.gateway} for all clients; remove http from this variable, or remove the -client option`,
		);

	return [{ host: requested.gateway, port: httpPort, admits: createContainerFilter(clock) }];
}

/**
 * Starts a second DNS server for containers, which forwards queries for other domains to the machine's name servers. It
 * is separate so that the agent does not start forwarding queries on its other addresses too. Fails with
 * `OPTION_INVALID`, or with any error of the server's `start`.
 */
export async function openContainerDns(
	{ config, clock, opened }: AgentContext,
	deps: DnsServerDependencies,
): Promise<void> {
	const requested = readForContainers(process.env);
	if (requested?.dns !== true) return;

	const { gateway } = requested;

	const recursors = machineResolvers(gateway);
	if (recursors.length + config.dns.recursors.length === 0)
		throw forContainersError("/etc/resolv.conf has no other name server to forward to; add -recursor=ADDRESS");
	const withRecursors = memoizeByObject((dns: DnsConfig) => (dns.recursors.length > 0 ? dns : { ...dns, recursors }));

	const server = createDnsServer({
		...deps,
		options: () => withRecursors(deps.options()),
		listen: [{ host: gateway, port: dnsPort }],
		admits: createContainerFilter(clock),
	});
	opened.push(() => server.close());
	await server.start().catch((error: unknown) => {
		if (errorCode(error) !== "ADDRESS_IN_USE") throw error;
		throw forContainersError(
			`another DNS server is listening on ${gateway}:${dnsPort}; bind that server to other addresses, or remove dns from this variable`,
		);
	});
}

/**
 * Returns the name servers in /etc/resolv.conf, except the gateway. If Docker's daemon.json sets "dns" to the gateway,
 * the agent's own container lists it too, and forwarding to it would create a loop.
 */
function machineResolvers(gateway: string): readonly Address[] {
	return getServers()
		.map(parseRecursor)
		.filter(({ host }) => host !== gateway);
}

/**
 * Returns a filter that admits only clients on a Docker bridge network. Listening on the gateway address is not enough
 * to exclude others, because Linux accepts packets for that address on every interface.
 */
function createContainerFilter(clock: Clock): (client: string) => boolean {
	let isBridged = createBridgeCheck();
	let routesReadAtMs = clock.monotonicMs();

	return (client) => {
		if (clock.monotonicMs() - routesReadAtMs > routesAgeMsMax) {
			isBridged = createBridgeCheck();
			routesReadAtMs = clock.monotonicMs();
		}
		return isBridged(client);
	};
}
