import { join } from "node:path";
import { DiscoError } from "../errors.ts";
import { type DockerContext, dockerConfigDir, type Files, readContext, readCurrentContext } from "./context.ts";

/** The address of Docker's API. `text` is the form that is shown in messages. */
export type DockerAddress =
	| { readonly kind: "socket"; readonly path: string; readonly text: string }
	| {
			readonly kind: "tcp";
			readonly protocol: "http" | "https";
			readonly host: string;
			readonly port: number;
			/**
			 * The directory that contains `ca.pem`, `cert.pem` and `key.pem`. Undefined without TLS, or if the system's CAs
			 * are used.
			 */
			readonly certDir: string | undefined;
			readonly text: string;
	  };

const defaultSocket = "/var/run/docker.sock";
/** The original registrator's default, because its documentation mounts Docker's socket at this path. */
const originalRegistratorSocket = "/tmp/docker.sock";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Finds Docker's address. It uses `DOCKER_HOST` (with `DOCKER_TLS_VERIFY` and `DOCKER_CERT_PATH`), then
 * `DOCKER_CONTEXT`, and then the first of these that exists: the default socket, the context selected by
 * `docker context use`, Docker Desktop's socket, and the original registrator's socket. With `compat`, only
 * `DOCKER_HOST` and the original registrator's socket are considered.
 *
 * Throws `DOCKER_HOST_INVALID` or `DOCKER_CONTEXT_INVALID`.
 */
export function dockerAddress(
	environment: Environment,
	files: Files,
	compat: boolean,
	platform = process.platform,
): DockerAddress {
	const dockerHost = environment["DOCKER_HOST"] ?? "";
	if (dockerHost !== "") return parseDockerHost(dockerHost, environment, "DOCKER_HOST");
	if (compat) return socketAddress(originalRegistratorSocket);

	const namedContext = readContext(environment["DOCKER_CONTEXT"] ?? "", environment, files);
	if (namedContext !== undefined) return resolveContextAddress(namedContext, environment);
	if (files.exists(defaultSocket)) return socketAddress(defaultSocket);

	const currentContext = readCurrentContext(environment, files);
	if (currentContext !== undefined) return resolveContextAddress(currentContext, environment);

	const dir = dockerConfigDir(environment);
	const desktopSockets = dir === undefined ? [] : [join(dir, "run/docker.sock")];
	const found = [...desktopSockets, originalRegistratorSocket].find((path) => files.exists(path));
	if (found === undefined && platform === "win32") {
		throw new DiscoError("DOCKER_HOST_INVALID", `Docker on Windows uses a named pipe, ${pipeAdvice}`);
	}

	// If no socket exists, return the default one, so that the connection error mentions it.
	return socketAddress(found ?? defaultSocket);
}

function resolveContextAddress({ name, host, certDir }: DockerContext, environment: Environment): DockerAddress {
	const tls = certDir === undefined ? {} : { DOCKER_TLS_VERIFY: "1", DOCKER_CERT_PATH: certDir };
	return parseDockerHost(host, { HOME: environment["HOME"], ...tls }, `Docker context "${name}"`);
}

/** One value of `-docker`. */
export interface NamedDockerAddress {
	/** The first part of the IDs of this host's services. Empty for a local socket that was not given a name. */
	readonly owner: string;
	readonly address: DockerAddress;
}

/**
 * Parses the values of `-docker`: `ADDRESS` or `NAME=ADDRESS`, where the address has the format of `DOCKER_HOST`. The
 * name of a TCP address defaults to its host. Throws `DOCKER_HOST_INVALID` for an invalid address or a duplicate name.
 */
export function parseNamedDockerAddresses(
	texts: readonly string[],
	environment: Environment,
): readonly NamedDockerAddress[] {
	const named = texts.map((text): NamedDockerAddress => {
		const [, name = "", addressText = ""] = /^(?:([^=:/]+)=)?(.*)$/s.exec(text) ?? [];
		const address = parseDockerHost(addressText, environment, "-docker");
		// Colons separate the parts of a service ID, so those of an IPv6 address are replaced.
		const defaultName = address.kind === "tcp" ? address.host.replaceAll(":", "-") : "";
		return { owner: name || defaultName, address };
	});

	for (const [index, { owner }] of named.entries()) {
		if (named.findIndex((other) => other.owner === owner) === index) continue;
		throw new DiscoError(
			"DOCKER_HOST_INVALID",
			`-docker: two hosts are named "${owner}"; give each a unique name, as in -docker web2=tcp://10.0.0.2:2376`,
		);
	}
	return named;
}

const pipeAdvice = "which is not supported; run disco-registrator in WSL";

/** The address schemes that the Docker CLI supports but we do not, each with a workaround. */
const unsupportedSchemes: Readonly<Record<string, string>> = {
	npipe: `a Windows named pipe, ${pipeAdvice}`,
	ssh: "an SSH address, which is not supported; forward the socket with ssh -L /tmp/docker.sock:/var/run/docker.sock HOST and use unix:///tmp/docker.sock",
};

/** Parses an address. `option` says where it came from, for error messages. */
function parseDockerHost(text: string, environment: Environment, option: string): DockerAddress {
	const match = /^(?:([a-z]+):\/\/)?(.*)$/s.exec(text);
	const scheme = match?.[1] ?? "tcp";
	const rest = match?.[2] ?? "";
	if (scheme === "unix" && rest !== "") return socketAddress(rest);

	const advice = unsupportedSchemes[scheme];
	if (advice !== undefined) throw new DiscoError("DOCKER_HOST_INVALID", `${option}: "${text}" is ${advice}`);

	const parts = /^(\[[^\]]+\]|[^:/]+)(?::(\d+))?\/?$/.exec(rest);
	if (parts === null || !["tcp", "http", "https"].includes(scheme)) {
		throw new DiscoError(
			"DOCKER_HOST_INVALID",
			`${option}: "${text}" is not a Docker address; expected unix:///var/run/docker.sock or tcp://host:2376`,
		);
	}

	const tls = scheme === "https" || (environment["DOCKER_TLS_VERIFY"] ?? "") !== "";
	return {
		kind: "tcp",
		protocol: tls ? "https" : "http",
		host: (parts[1] ?? "").replace(/^\[|\]$/g, ""),
		port: Number(parts[2] ?? (tls ? 2376 : 2375)),
		certDir: tls ? findCertDir(environment) : undefined,
		text,
	};
}

function socketAddress(path: string): DockerAddress {
	return { kind: "socket", path, text: `unix://${path}` };
}

/**
 * Returns the certificate directory. As in Docker's own client, it defaults to `~/.docker` if TLS verification is on.
 */
function findCertDir(environment: Environment): string | undefined {
	const certPath = environment["DOCKER_CERT_PATH"] ?? "";
	if (certPath !== "") return certPath;

	const home = environment["HOME"] ?? "";
	return (environment["DOCKER_TLS_VERIFY"] ?? "") !== "" && home !== "" ? `${home}/.docker` : undefined;
}
