import { type Clock, pause } from "../../lib/env/index.ts";
import type { Docker, DockerEvent } from "../docker/docker.ts";
import type { Declaration } from "./declaration.ts";
import type { Reader } from "./readers.ts";

/** Time between two reads. */
const readMs = 2_000;

/**
 * Presents the containers that a reader returns as if Docker ran them. A container that appears or changes has started, and one
 * that disappears has died. One that cannot be read keeps its services unchanged. If a whole read fails, nothing changes, but the
 * stream ends, and the caller opens it again.
 */
export function polledSource(address: string, read: Reader, clock: Clock): Docker {
	/** The result of the last read, from which inspections are answered. */
	let last: ReadonlyMap<string, Declaration> | undefined;
	const readAll = async () => {
		last = new Map((await read()).map((declaration) => [declaration.id, declaration]));
		return last;
	};
	const digestOf = (declaration: Declaration) =>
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
				digest: digestOf(declaration),
			})),
		async inspect(containerId) {
			const declaration = (last ?? (await readAll())).get(containerId);
			if (declaration === undefined) return undefined;
			if ("problem" in declaration) throw declaration.problem;
			return declaration.inspect;
		},
		async follow({ signal, onOpen, onEvent }) {
			let before = await readAll();
			onOpen();
			for (;;) {
				await pause(readMs, clock, signal);
				if (signal.aborted) return;
				const now = await readAll();
				const tell = (kind: DockerEvent["kind"], { id, name }: Declaration) =>
					onEvent({
						kind,
						containerId: id,
						containerName: name,
						timeMs: clock.nowMs(),
						exitCode: undefined,
						signal: undefined,
					});
				for (const [id, declaration] of before) if (!now.has(id)) tell("die", declaration);
				for (const [id, declaration] of now) {
					const known = before.get(id);
					if (known === undefined || digestOf(known) !== digestOf(declaration)) tell("start", declaration);
				}
				before = now;
			}
		},
	};
}
