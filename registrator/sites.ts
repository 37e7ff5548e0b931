import { existsSync, readFileSync } from "node:fs";
import { dockerAddress, parseNamedDockerAddresses } from "../lib/docker/address.ts";
import type { Logger } from "../lib/log/index.ts";
import { nodeClock } from "../lib/node/index.ts";
import type { Docker } from "./docker/docker.ts";
import { connectDocker } from "./docker/events.ts";
import { findHostAddressWarning } from "./docker/host-address-warning.ts";
import { detectThisHost, resolveHostAddress } from "./docker/this-host.ts";
import type { Options } from "./options.ts";
import type { SourceOption } from "./sources/source-option.ts";

/** A source of containers: a Docker host, or a substitute such as files or systemd units. */
export interface Site {
	readonly docker: Docker;
	/**
	 * The path of Docker's Unix socket. Set only for the default Docker host, that is, without `-docker` or `-source`.
	 */
	readonly socketPath?: string | undefined;
	/** The first part of the IDs of its services. */
	readonly owner: string;
	/** The address at which its published ports can be reached, or empty if unknown. */
	readonly hostAddress: string;
	/** The reason why `hostAddress` is probably not the host's real address. */
	readonly hostAddressWarning?: string | undefined;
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

	// Warn only about containers, whose host's address may have been guessed wrongly. The other sources describe programs
	// that run next to the registrator, so the registrator's own address is right for them.
	const hasContainers = options.source.kind === "docker" || options.source.kind === "compose";
	if (!hasContainers || options.compat || options.ip !== "") return sites;
	return sites.map((site) => ({ ...site, hostAddressWarning: findHostAddressWarning(site.hostAddress) }));
}

async function connectSites(
	options: Options,
	environment: Readonly<Record<string, string | undefined>>,
	logger: Logger,
): Promise<readonly Site[]> {
	const host = await detectThisHost(options.compat);
	const localSite = { owner: options.owner || host.name, hostAddress: host.address, localOnly: host.inVirtualMachine };
	if (host.inVirtualMachine) logMacAdvice(options, host.address, logger);

	if (options.source.kind !== "docker") return [{ ...localSite, docker: await openSource(options, environment) }];
	if (options.dockerHosts.length === 0) {
		const address = dockerAddress(environment, files, options.compat);
		const socketPath = address.kind === "socket" ? address.path : undefined;
		return [{ ...localSite, socketPath, docker: await connectDocker(address, { logger }) }];
	}

	return Promise.all(
		parseNamedDockerAddresses(options.dockerHosts, environment).map(async ({ owner, address }) => ({
			docker: await connectDocker(address, { logger }),
			owner: owner || localSite.owner,
			hostAddress: address.kind === "tcp" ? await resolveHostAddress(address.host) : localSite.hostAddress,
			localOnly: address.kind === "socket" && localSite.localOnly,
		})),
	);
}

/** Explains which addresses work on macOS, where containers run in a virtual machine. */
function logMacAdvice({ internal, network, ip }: Options, address: string, logger: Logger): void {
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
	const { createPolledSource, createSourceReader } = await import("./sources/index.ts");
	return createPolledSource(describeSource(source), createSourceReader(source, environment), nodeClock);
}

/** Returns a source's name for messages. */
function describeSource(source: Exclude<SourceOption, { readonly kind: "docker" }>): string {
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
