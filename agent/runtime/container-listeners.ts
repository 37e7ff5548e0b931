/** Serves DNS and the HTTP API on Docker's gateway address if DISCO_FOR_CONTAINERS requests them. */
import { getServers } from "node:dns";
import { memoizeByObject } from "../../lib/collections/memoize.ts";
import type { Address, Clock } from "../../lib/env/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { createBridgeCheck } from "../../lib/node/bridges.ts";
import { forContainersError, readForContainers } from "../../lib/node/for-containers.ts";
import { type DnsConfig, parseRecursor } from "../config/index.ts";
import { createDnsServer, type DnsServerDependencies } from "../dns/index.ts";
import type { HttpListenAddress } from "../http/index.ts";
import type { AgentContext } from "./agent-context.ts";

const dnsPort = 53;
const httpPort = 8500;
/**
 * How long the kernel's routes are cached. Docker takes longer than this to start the first container on a new network.
 */
const routesAgeMsMax = 100;

/** Returns the additional address of the HTTP API, if any. Fails with `OPTION_INVALID`. */
export function containerHttpAddresses({ config, clock }: AgentContext): readonly HttpListenAddress[] {
	const wanted = readForContainers(process.env);
	if (wanted?.http !== true) return [];
	if (!config.acl.enabled || config.acl.defaultPolicy !== "deny")
		throw forContainersError(
			"http requires access control that denies by default; otherwise any container could change anything",
		);

	const { addresses, port } = config.http;
	if (port === httpPort && addresses.some((host) => [wanted.gateway, "0.0.0.0", "::"].includes(host)))
		throw forContainersError(
			`the API already listens on ${wanted.gateway} for all clients; remove either http or -client`,
		);
	return [{ host: wanted.gateway, port: httpPort, admits: containersOnly(clock) }];
}

/**
 * Starts a second DNS server for containers, so that the agent does not start forwarding queries on its other
 * addresses. Fails with `OPTION_INVALID`, or with any error of `start`.
 */
export async function openContainerDns(
	{ config, clock, opened }: AgentContext,
	deps: DnsServerDependencies,
): Promise<void> {
	const wanted = readForContainers(process.env);
	if (wanted?.dns !== true) return;
	const { gateway } = wanted;

	const recursors = machineResolvers(gateway);
	if (recursors.length + config.dns.recursors.length === 0)
		throw forContainersError("/etc/resolv.conf has no other name server to forward to; add -recursor=ADDRESS");
	const withRecursors = memoizeByObject((dns: DnsConfig) => (dns.recursors.length > 0 ? dns : { ...dns, recursors }));

	const server = createDnsServer({
		...deps,
		options: () => withRecursors(deps.options()),
		listen: [{ host: gateway, port: dnsPort }],
		admits: containersOnly(clock),
	});
	opened.push(() => server.close());
	await server.start().catch((error: unknown) => {
		if (errorCode(error) !== "ADDRESS_IN_USE") throw error;
		throw forContainersError(
			`another DNS server is listening on ${gateway}:${dnsPort}; bind that server to other addresses, or remove dns`,
		);
	});
}

/**
 * Returns the machine's name servers, except the gateway. With "dns" in Docker's daemon.json, the gateway is this
 * container's name server too, and queries would loop.
 */
function machineResolvers(gateway: string): readonly Address[] {
	return getServers()
		.map(parseRecursor)
		.filter(({ host }) => host !== gateway);
}

/**
 * Returns a filter that admits only clients on a Docker bridge. The listen address alone is not enough, because Linux
 * accepts packets for the gateway on every interface.
 */
function containersOnly(clock: Clock): (client: string) => boolean {
	let isBridged = createBridgeCheck();
	let readMs = clock.monotonicMs();

	return (client) => {
		if (clock.monotonicMs() - readMs > routesAgeMsMax) {
			isBridged = createBridgeCheck();
			readMs = clock.monotonicMs();
		}
		return isBridged(client);
	};
}
