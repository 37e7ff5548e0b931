import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { parseContainer, restartsAfterFailure } from "../docker/container.ts";
import type { Docker } from "../docker/docker.ts";
import type { DaemonListeners, SocketMount } from "./socket-mount.ts";

/**
 * A daemon counts as started once its sockets have been listening for this long. Upgrades often restart the daemon
 * twice, and if this container exited just before the second stop, Docker could not restart it.
 */
const settleMs = 10_000;
/** Replaces `settleMs` for an engine that has no socket to signal that it has finished starting. */
const fallbackSettleMs = 15_000;

/**
 * Makes the container in which this process runs exit with an error. An implementation that takes time must call
 * `confirm` just before it exits, and continue to run if that returns false. It may then be asked again later.
 */
export type SelfRestart = (reason: DiscoError, confirm: () => boolean) => void;

/** What was known when Docker was last reachable. It survives a restart of the registrator within the same process. */
export interface LastContact {
	listeners: DaemonListeners;
	hasRestartPolicy: boolean;
	/** After `docker kill` with any signal, Docker treats the container as manually stopped, and may not restart it. */
	wasSignalled: boolean;
}

export function emptyLastContact(): LastContact {
	return { listeners: { api: [], controller: [] }, hasRestartPolicy: false, wasSignalled: false };
}

interface ReplacedSocketOptions {
	readonly mount: SocketMount;
	readonly lastContact: LastContact;
	readonly selfRestart: SelfRestart;
	readonly clock: Clock;
	readonly logger: Logger;
}

/**
 * Detects that Docker has restarted with live-restore (which keeps containers running), and restarts this container in
 * order to reach Docker again.
 *
 * The restarted daemon has a new socket, which is mounted only when this container starts again. The process exits only
 * if it knows that the daemon is running again and that a restart policy applies. This cannot cause a restart loop: a
 * process that has never reached Docker does not know its restart policy, and so never exits.
 */
export class ReplacedSocket {
	readonly #docker: Docker;
	readonly #options: ReplacedSocketOptions;
	#containerName: string;
	#newDaemon: { readonly inodes: string; readonly sinceMs: number } | undefined;
	#isRestarting = false;

	constructor(docker: Docker, options: ReplacedSocketOptions) {
		this.#docker = docker;
		this.#options = options;
		this.#containerName = options.mount.containerId.slice(0, 12);
	}

	/**
	 * Returns a wrapper around the Docker client. Its errors explain that the socket was deleted, and any failed request
	 * may trigger the restart.
	 */
	get docker(): Docker {
		const docker = this.#docker;
		const explain = (error: unknown): never => {
			this.#restartIfItHelps();
			throw this.#explainError(error);
		};

		return {
			...docker,
			ping: () => docker.ping().catch(explain),
			list: (options) => docker.list(options).catch(explain),
			follow: (options) => this.#follow(options).catch(explain),
		};
	}

	#follow({ signal, onOpen, onEvent }: Parameters<Docker["follow"]>[0]): Promise<void> {
		const { mount, lastContact } = this.#options;

		return this.#docker.follow({
			signal,
			onOpen: () => {
				lastContact.listeners = mount.listeners();
				void this.#readPolicy();
				onOpen();
			},
			onEvent: (event) => {
				const isThisContainer = event.containerId === mount.containerId;
				if (isThisContainer && event.kind === "update") void this.#readPolicy();
				if (isThisContainer && event.kind === "kill") lastContact.wasSignalled = true;
				onEvent(event);
			},
		});
	}

	async #readPolicy(): Promise<void> {
		const { mount, lastContact, logger } = this.#options;
		lastContact.hasRestartPolicy = false;

		try {
			const container = parseContainer(await this.#docker.inspect(mount.containerId));
			this.#containerName = container.name || this.#containerName;
			lastContact.hasRestartPolicy = restartsAfterFailure(container);
		} catch (error) {
			logger.warn(`failed to read the restart policy of this container: ${errorMessage(error)}`);
		}
	}

	#restartIfItHelps(): void {
		if (this.#isRestarting || !this.#wouldRestartHelp()) return;
		this.#isRestarting = true;

		const reason = new DiscoError(
			"DOCKER_SOCKET_REPLACED",
			"Docker has restarted with a new socket; exiting so that the restart policy restarts this container with that socket mounted",
		);
		const confirm = () => {
			this.#isRestarting = this.#wouldRestartHelp();
			return this.#isRestarting;
		};
		this.#options.selfRestart(reason, confirm);
	}

	#wouldRestartHelp(): boolean {
		const { mount, lastContact } = this.#options;
		const wouldBeRestarted = lastContact.hasRestartPolicy && !lastContact.wasSignalled;
		return wouldBeRestarted && mount.isDeleted() && this.#isDaemonBack();
	}

	#isDaemonBack(): boolean {
		const { mount, lastContact, clock } = this.#options;
		const [before, now] = [lastContact.listeners, mount.listeners()];

		// A socket with an inode that we have not seen before belongs to a new daemon.
		const known = new Set([...before.api, ...before.controller].map(({ inode }) => inode));
		const api = now.api.find(({ path, inode }) => !known.has(inode) && before.api.some((each) => each.path === path));
		const controller = now.controller.find(({ inode }) => !known.has(inode));

		// The API socket alone does not prove that the daemon is ready: it listens while the daemon is still starting, and
		// under systemd even when no daemon is running. So also wait for the network controller's socket, if this engine
		// has one.
		const needsController = before.controller.length > 0;
		if (api === undefined || (needsController && controller === undefined)) return false;

		// A daemon that keeps failing at startup gets new sockets each time, which restarts the wait.
		const inodes = `${api.inode} ${controller?.inode}`;
		if (this.#newDaemon?.inodes !== inodes) this.#newDaemon = { inodes, sinceMs: clock.monotonicMs() };
		return clock.monotonicMs() - this.#newDaemon.sinceMs >= (needsController ? settleMs : fallbackSettleMs);
	}

	#explainError(error: unknown): unknown {
		if (errorCode(error) !== "DOCKER_UNREACHABLE" || !this.#options.mount.isDeleted()) return error;

		const cause = "the daemon has stopped or restarted, and this container still has its previous socket";
		const remedy = `once Docker is running, restart the container with "docker restart ${this.#containerName}"`;
		return new DiscoError("DOCKER_UNREACHABLE", `cannot reach Docker at ${this.#docker.address}: ${cause}; ${remedy}`, {
			cause: error,
			retryable: true,
		});
	}
}
