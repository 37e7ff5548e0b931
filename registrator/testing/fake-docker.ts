import { DiscoError } from "../../lib/errors.ts";
import type { Docker, DockerEvent } from "../docker/docker.ts";
import { type ContainerDraft, inspectResponse } from "./containers.ts";

/** A simulated Docker that responds immediately. Its containers change only when a test changes them. */
interface FakeDocker extends Docker {
	/** Starts a container that publishes port 80. With `silent`, no event is emitted. */
	start(
		name: string,
		options?: {
			readonly hostPort?: number;
			readonly health?: string;
			readonly silent?: boolean;
			readonly draft?: ContainerDraft;
		},
	): void;
	/** Disconnects a container from all its networks. */
	leaveNetworks(name: string): void;
	/** Emits the event for a signal. The container keeps running. */
	signal(name: string, signal: number): void;
	// Sets the status of a container's HEALTHCHECK.
	health(name: string, health: string, options?: { readonly silent?: boolean }): void;
	die(name: string, options?: { readonly exitCode?: number; readonly silent?: boolean }): void;
	/** Ends the event stream. */
	endStream(): void;
	/** Which calls fail as if Docker were unreachable. */
	failing: "nothing" | "everything" | "inspections";
	readonly streamsOpened: number;
}

interface FakeContainer {
	readonly hostPort: number;
	draft: ContainerDraft | undefined;
	health: string | undefined;
	running: boolean;
	exitCode: number;
}

export function fakeDocker(): FakeDocker {
	const containers = new Map<string, FakeContainer>();
	let listener: ((event: DockerEvent) => void) | undefined;
	let endCurrentStream = () => {};
	// The time of the last event. It must be later than the start times from `inspectResponse`, or the reconciler would
	// ignore events as belonging to an earlier run.
	let timeMs = Date.UTC(2026, 10, 21, 15);
	let streamsOpened = 0;

	const emit = (kind: DockerEvent["kind"], name: string, exitCode?: number, signal?: number) => {
		timeMs++;
		listener?.({ kind, containerId: name, containerName: name, timeMs, exitCode, signal });
	};
	const unreachableError = () => new DiscoError("DOCKER_UNREACHABLE", "cannot reach Docker", { retryable: true });

	const docker: FakeDocker = {
		address: "fake",
		failing: "nothing",
		get streamsOpened() {
			return streamsOpened;
		},
		start(name, { hostPort = 8000, health, silent = false, draft } = {}) {
			containers.set(name, { draft, hostPort, health, running: true, exitCode: 0 });
			if (!silent) emit("start", name);
		},
		leaveNetworks(name) {
			Object.assign(containers.get(name) ?? {}, { draft: { networkMode: "bridge", addresses: {} } });
			emit("network", name);
		},
		signal: (name, signal) => emit("kill", name, undefined, signal),
		health(name, health, { silent = false } = {}) {
			Object.assign(containers.get(name) ?? {}, { health });
			if (!silent) emit("health", name);
		},
		die(name, { exitCode = 137, silent = false } = {}) {
			const container = containers.get(name);
			if (container === undefined) return;
			Object.assign(container, { running: false, exitCode });
			if (!silent) emit("die", name, exitCode);
		},
		endStream: () => endCurrentStream(),
		async ping() {
			if (docker.failing === "everything") throw unreachableError();
		},
		async list({ ended }) {
			if (docker.failing === "everything") throw unreachableError();
			return [...containers]
				.filter(([, { running }]) => running || ended)
				.map(([name, { hostPort, health, running, exitCode }]) => ({
					id: name,
					name,
					running,
					exitCode: running ? undefined : exitCode,
					digest: `${hostPort} ${health}`,
				}));
		},
		async inspect(containerId) {
			if (docker.failing !== "nothing") throw unreachableError();
			const container = containers.get(containerId);
			if (container === undefined) return undefined;

			return inspectResponse({
				...container.draft,
				id: containerId,
				name: containerId,
				running: container.running,
				...(container.health === undefined ? {} : { health: container.health }),
				published: { "80/tcp": [`0.0.0.0:${container.hostPort}`] },
			});
		},
		async follow({ signal, onOpen, onEvent }) {
			if (docker.failing === "everything") throw unreachableError();
			streamsOpened++;
			listener = onEvent;
			onOpen();

			await new Promise<void>((resolve) => {
				endCurrentStream = resolve;
				signal.addEventListener("abort", () => resolve(), { once: true });
			});
			listener = undefined;
		},
	};
	return docker;
}
