import { existsSync, readFileSync } from "node:fs";
import type { Logger } from "../lib/log/index.ts";
import { nodeClock } from "../lib/node/index.ts";
import { dockerAddress, namedDockerAddresses } from "./docker/address.ts";
import type { Docker } from "./docker/docker.ts";
import { connectDocker } from "./docker/events.ts";
import { doubtHostAddress } from "./docker/host-address-warning.ts";
import { addressOfHost, thisHost } from "./docker/this-host.ts";
import type { Options } from "./options.ts";
import type { SourceOption } from "./sources/source-option.ts";

/** A source of containers: a Docker host, or a substitute such as files or systemd units. */
export interface Site {
	readonly docker: Docker;
	/** Set only if the source is the only Docker host and is reached through a Unix socket. */
	readonly socketPath?: string | undefined;
	/** The first part of the IDs of its services. */
	readonly owner: string;
	/** The address at which its published ports can be reached, or empty if unknown. */
	readonly hostAddress: string;
	/** The reason why `hostAddress` is probably not the host's real address. */
	readonly hostAddressDoubt?: string | undefined;
	/** True if only this machine can reach the containers, in which case a loopback address is correct. */
	readonly localOnly: boolean;
}

const files = { exists: existsSync, readText: (path: string) => readFileSync(path, "utf8") };

/**
 * Opens the configured sources, of which there is at least one. Throws if a Docker address or certificate is invalid.
 */
export async function openSites(
	options: Options,
	environment: Readonly<Record<string, string | undefined>>,
	logger: Logger,
): Promise<readonly Site[]> {
	const sites = await connectSites(options, environment, logger);

	// The other sources describe programs that run next to the registrator, so its own address is the right one.
	const hasContainers = options.source.kind === "docker" || options.source.kind === "compose";
	if (!hasContainers || options.compat || options.ip !== "") return sites;
	return sites.map((site) => ({ ...site, hostAddressDoubt: doubtHostAddress(site.hostAddress) }));
}

async function connectSites(
	options: Options,
	environment: Readonly<Record<string, string | undefined>>,
	logger: Logger,
): Promise<readonly Site[]> {
	const host = await thisHost(options.compat);
	const here = { owner: options.owner || host.name, hostAddress: host.address, localOnly: host.inVirtualMachine };
	if (host.inVirtualMachine) adviseOnMac(options, host.address, logger);

	if (options.source.kind !== "docker") return [{ ...here, docker: await openSource(options, environment) }];
	if (options.dockerHosts.length === 0) {
		const address = dockerAddress(environment, files, options.compat);
		const socketPath = address.kind === "socket" ? address.path : undefined;
		return [{ ...here, socketPath, docker: await connectDocker(address, { logger }) }];
	}

	return Promise.all(
		namedDockerAddresses(options.dockerHosts, environment).map(async ({ owner, address }) => ({
			docker: await connectDocker(address, { logger }),
			owner: owner || here.owner,
			hostAddress: address.kind === "tcp" ? await addressOfHost(address.host) : here.hostAddress,
			localOnly: address.kind === "socket" && here.localOnly,
		})),
	);
}

/** Explains which addresses work on macOS, where containers run in a virtual machine. */
function adviseOnMac({ internal, network, ip }: Options, address: string, logger: Logger): void {
	if (internal || network !== "") {
		const option = internal ? "-internal" : "-network";
		logger.warn(
			`${option}: this Mac cannot reach the containers' own addresses, because they run in a virtual machine; remove ${option} to register published ports instead`,
		);
	} else if (ip === "") {
		logger.info(
			`published ports are registered at ${address}, which only this Mac can reach; use -ip for another address`,
		);
	}
}

async function openSource({ source }: Options, environment: Readonly<Record<string, string | undefined>>) {
	if (source.kind === "docker") throw new Error("Docker cannot be opened as a polled source");
	const { polledSource, readerOf } = await import("./sources/index.ts");
	return polledSource(addressOf(source), readerOf(source, environment), nodeClock);
}

/** Returns a source's name for messages. */
function addressOf(source: Exclude<SourceOption, { readonly kind: "docker" }>): string {
	switch (source.kind) {
		case "exec":
			return `the command ${source.command}`;
		case "systemd":
			return `the systemd units ${source.pattern}`;
		case "compose":
		case "dir":
			return source.path;
	}
}
