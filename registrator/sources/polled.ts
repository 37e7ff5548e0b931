import { type Clock, pause } from "../../lib/env/index.ts";
import type { Docker, DockerEvent } from "../docker/docker.ts";
import type { Declaration } from "./declaration.ts";
import type { Reader } from "./readers.ts";

const pollIntervalMs = 2_000;

/**
 * Polls a source such as a Compose file, and presents its containers through the `Docker` interface. A container that
 * appears or changes emits a `start` event, and one that disappears emits `die`. A container whose declaration is
 * invalid keeps its services. If the entire source cannot be read, the services do not change, but the event stream
 * ends and the caller reopens it.
 */
export function createPolledSource(address: string, read: Reader, clock: Clock): Docker {
	/** The result of the last read. `inspect` uses it instead of reading again. */
	let last: ReadonlyMap<string, Declaration> | undefined;
	const readAll = async () => {
		last = new Map((await read()).map((declaration) => [declaration.id, declaration]));
		return last;
	};
	const computeDigest = (declaration: Declaration) =>
		"problem" in declaration ? declaration.problem.message : JSON.stringify(declaration.inspect);

	return {
		address,
		ping: async () => {
			await read();
		},
		list: async () =>
			[...(await readAll()).values()].map((declaration) => ({
				id: declaration.id,
				name: declaration.name,
				running: true,
				exitCode: undefined,
				digest: computeDigest(declaration),
			})),
		async inspect(containerId) {
			const declaration = (last ?? (await readAll())).get(containerId);
			if (declaration === undefined) return undefined;
			if ("problem" in declaration) throw declaration.problem;
			return declaration.inspect;
		},
		async follow({ signal, onOpen, onEvent }) {
			let previous = await readAll();
			onOpen();

			for (;;) {
				await pause(pollIntervalMs, clock, signal);
				if (signal.aborted) return;

				const current = await readAll();
				const emit = (kind: DockerEvent["kind"], { id, name }: Declaration) =>
					onEvent({
						kind,
						containerId: id,
						containerName: name,
						timeMs: clock.nowMs(),
						exitCode: undefined,
						signal: undefined,
					});

				for (const [id, declaration] of previous) if (!current.has(id)) emit("die", declaration);
				for (const [id, declaration] of current) {
					const known = previous.get(id);
					if (known === undefined || computeDigest(known) !== computeDigest(declaration)) emit("start", declaration);
				}
				previous = current;
			}
		},
	};
}
