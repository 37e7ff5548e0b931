import { join } from "node:path";
import type Dockerode from "dockerode";
import { DiscoError, errorMessage } from "../errors.ts";
import { clientCaCerts } from "../tls/client.ts";
import { findKeyProblem, type PemFile } from "../tls/key-problem.ts";
import { certificateBlocks, readPemText } from "../tls/pem.ts";
import type { DockerAddress } from "./address.ts";

/** The dockerode client, with an option that it accepts but that its type declarations omit. */
interface AbortableClient extends Omit<Dockerode, "ping"> {
	ping(options: { readonly abortSignal: AbortSignal }): Promise<unknown>;
}

/**
 * Creates a dockerode client. dockerode is loaded here rather than at startup, and our bundle omits its build and SSH
 * support (scripts/build.mjs). Throws `DOCKER_TLS_UNREADABLE`.
 */
export async function createDockerClient(address: DockerAddress): Promise<AbortableClient> {
	// For TCP, dockerode calls url.parse(), which makes Node 24 print a security warning that users cannot act on.
	if (address.kind !== "socket") process.noDeprecation ||= true;

	const { default: Client } = await import("dockerode");
	const options = clientOptions(address);

	// Hide DOCKER_HOST while the client is created. Otherwise dockerode would read the variable itself, and throw an
	// error about missing certificates that this address does not need.
	const host = process.env["DOCKER_HOST"];
	delete process.env["DOCKER_HOST"];
	try {
		return new Client(options) as AbortableClient;
	} finally {
		if (host !== undefined) process.env["DOCKER_HOST"] = host;
	}
}

/** Returns the HTTP status of an error, or undefined if Docker did not respond. */
export function httpStatus(error: unknown): number | undefined {
	const status = (error as { readonly statusCode?: unknown }).statusCode;
	return typeof status === "number" ? status : undefined;
}

function clientOptions(address: DockerAddress): Dockerode.DockerOptions {
	// Do not pass an HTTP agent: on every call, docker-modem formats its options for a debug log, including all of the
	// agent's sockets. Node's default agent keeps connections open anyway.
	if (address.kind === "socket") return { socketPath: address.path };

	const { protocol, host, port, certDir } = address;
	// dockerode accepts an IPv6 address only in a URL.
	const target = { protocol, host: host.includes(":") ? `${protocol}://[${host}]` : host, port };
	if (certDir === undefined) return protocol === "https" ? { ...target, ca: clientCaCerts() } : target;

	const [ca, cert, key] = [readPem(certDir, "ca.pem"), readPem(certDir, "cert.pem"), readPem(certDir, "key.pem")];
	const fileWithoutCertificate = [ca, cert].find(({ text }) => certificateBlocks(text).length === 0);
	const problem =
		fileWithoutCertificate === undefined
			? findKeyProblem(key, cert)
			: `${fileWithoutCertificate.path} contains no certificate; use a PEM file`;
	if (problem !== undefined) throw new DiscoError("DOCKER_TLS_UNREADABLE", `DOCKER_CERT_PATH: ${problem}`);
	return { ...target, ca: clientCaCerts([ca.text]), cert: cert.text, key: key.text };
}

function readPem(dir: string, name: string): PemFile {
	const path = join(dir, name);
	try {
		return { path, text: readPemText(path) };
	} catch (error) {
		throw new DiscoError("DOCKER_TLS_UNREADABLE", `DOCKER_CERT_PATH: ${errorMessage(error)}`, { cause: error });
	}
}
