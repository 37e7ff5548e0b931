import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Docker } from "../docker/docker.ts";
import type { ServiceSource } from "../mapping/service-source.ts";
import { hostNetwork } from "./host-network.ts";
import { OutageGuard } from "./outage-guard.ts";
import { emptyLastContact, type LastContact, ReplacedSocket, type SelfRestart } from "./replaced-socket.ts";
import { findSocketMount } from "./socket-mount.ts";

interface ProtectionOptions {
	/** Undefined unless Docker is reached through a Unix socket. */
	readonly socketPath: string | undefined;
	/** Whether Docker is known to run its containers on this machine. */
	readonly isLocal: boolean;
	readonly selfRestart: SelfRestart;
	readonly clock: Clock;
	readonly logger: Logger;
	readonly signal: AbortSignal;
}

/** A Docker client, and a wrapper that must be applied to the service source that is used with it. */
interface ProtectedDocker {
	readonly docker: Docker;
	readonly wrapServiceSource: (servicesOf: ServiceSource) => ServiceSource;
}

const reloadSignals = ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const;

/**
 * What was known when each Docker socket was last reachable, by path. It is kept at module level so that it survives
 * when disco-edge restarts its registrator after a rollback. By then the mounted socket may be dead, and the
 * information could not be read again.
 */
const contacts = new Map<string | undefined, LastContact>();

function getLastContact(socketPath: string | undefined): LastContact {
	const known = contacts.get(socketPath);
	if (known !== undefined) return known;

	const contact = emptyLastContact();
	contacts.set(socketPath, contact);

	// After `docker kill`, Docker may not restart this container, so we must not exit in order to be restarted. While the
	// socket is dead we miss that event, so listen for the signals directly. Adding listeners has no side effect, because
	// PID 1 ignores these signals anyway.
	for (const signal of process.pid === 1 ? reloadSignals : []) {
		process.on(signal, () => {
			contact.wasSignalled = true;
		});
	}
	return contact;
}

/**
 * Wraps a Docker client with two protections against outages. `ReplacedSocket` restarts this container when Docker's
 * socket has been replaced, and applies only if the socket is mounted as a file. `OutageGuard` deregisters containers
 * that stop during an outage, and applies only if they run on this machine.
 */
export function protectFromOutages(unprotected: Docker, options: ProtectionOptions): ProtectedDocker {
	const mount = options.socketPath === undefined ? undefined : findSocketMount(options.socketPath);
	const docker =
		mount === undefined
			? unprotected
			: new ReplacedSocket(unprotected, { ...options, mount, lastContact: getLastContact(options.socketPath) }).docker;
	if (!options.isLocal) return { docker, wrapServiceSource: (servicesOf) => servicesOf };

	const guard = new OutageGuard(docker, { ...options, network: hostNetwork });
	return { docker: guard.docker, wrapServiceSource: (servicesOf) => guard.wrapServiceSource(servicesOf) };
}
