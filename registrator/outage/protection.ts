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
	readonly recording: (servicesOf: ServiceSource) => ServiceSource;
}

const reloadSignals = ["SIGHUP", "SIGUSR1", "SIGUSR2"] as const;

/**
 * The last contact with each socket. It is kept at module level because disco-edge restarts its registrator after a
 * rollback, by which time the mounted socket may be dead.
 */
const contacts = new Map<string | undefined, LastContact>();

function getLastContact(socketPath: string | undefined): LastContact {
	const known = contacts.get(socketPath);
	if (known !== undefined) return known;

	const contact = emptyLastContact();
	contacts.set(socketPath, contact);

	// While the socket is dead, the event for `docker kill` is missed, so listen for the signals directly. This changes
	// nothing else, because PID 1 ignores these signals even without a listener.
	for (const signal of process.pid === 1 ? reloadSignals : []) {
		process.on(signal, () => {
			contact.wasSignalled = true;
		});
	}
	return contact;
}

/** Adds recovery from a replaced socket and the guard against stale addresses, each only where it can work. */
export function protectFromOutages(plain: Docker, options: ProtectionOptions): ProtectedDocker {
	const mount = options.socketPath === undefined ? undefined : findSocketMount(options.socketPath);
	const docker =
		mount === undefined
			? plain
			: new ReplacedSocket(plain, { ...options, mount, lastContact: getLastContact(options.socketPath) }).docker;
	if (!options.isLocal) return { docker, recording: (servicesOf) => servicesOf };

	const guard = new OutageGuard(docker, { ...options, network: hostNetwork });
	return { docker: guard.docker, recording: (servicesOf) => guard.recording(servicesOf) };
}
