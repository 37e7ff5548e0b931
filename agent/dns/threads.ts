import type { Socket } from "node:dgram";
import { WatchSet } from "../endpoints/index.ts";
import type { ResponderParts } from "./responder-parts.ts";
import type { FromThread, Selection, ThreadSettings, ToThread, Versions } from "./thread-messages.ts";

/** Copying more instances to a thread would block the main thread. It answers questions for such services itself. */
const instancesMax = 256;

interface Thread {
	readonly versions: Versions;
	readonly send: (message: unknown) => void;
}

/** The main thread's end of DNS in front threads. The other end is `thread.ts`. */
export interface DnsThreads {
	readonly program: URL;
	readonly settings: () => ThreadSettings;
	/** The UDP sockets that the threads share. */
	readonly sockets: readonly Socket[];
	/** Returns false while the main thread has to answer every question. */
	readonly mayShare: () => boolean;
	readonly receive: (message: unknown, thread: Thread) => void;
	/** Returns whether there were many questions since the last call, which is made every second. */
	readonly isBusy: () => boolean;
}

export interface ThreadConditions {
	/** Returns whether this server may answer reads in the default consistency mode. Otherwise threads could not repeat anything. */
	readonly mayAnswer: () => boolean;
	/** Returns whether what a token may read changes only with the shared versions. */
	readonly hasLastingRights: (token: string) => boolean;
}

/** With this many questions in a second, further threads are worth their memory. */
const busyCount = 2_000;

const fileName = "disco.dns-thread.mjs";

export function dnsThreads(
	parts: ResponderParts &
		ThreadConditions & {
			/** Returns the number of questions since the start. */
			readonly questionCount: () => number;
			readonly sockets: () => readonly Socket[];
		},
): DnsThreads {
	let seenCount = 0;
	/** Returns whether a thread would answer as this one does. */
	function isShared(): boolean {
		const { clientRateLimit, logQueries, staleIfErrorMs, weightedAnswers, disableCompression } = parts.options();
		const needsMain = clientRateLimit > 0 || logQueries || staleIfErrorMs > 0 || weightedAnswers || disableCompression;
		return !needsMain && parts.hasLastingRights(parts.token?.() ?? "");
	}

	async function read(selection: Selection, versions: Versions): Promise<ToThread> {
		if (!isShared()) return { selection };
		const rulesBefore = versions.rulesNow();
		const notes = new WatchSet();
		const options = parts.options();
		const { value: instances } = await parts.endpoints.health.service(selection.service, {
			...{ datacenter: "", token: parts.token?.() ?? "", minIndex: 0, maxWaitMs: 0, notes },
			...{ consistency: options.allowStale ? "stale" : "default", maxStaleMs: options.maxStaleMs },
			...(selection.tags.length === 0 ? {} : { tags: selection.tags }),
		});
		const stamp = instances.length > instancesMax ? undefined : versions.stampOf(notes, rulesBefore);
		return stamp === undefined ? { selection } : { selection, known: { stamp, options, instances } };
	}

	return {
		program: new URL(import.meta.url.endsWith(".ts") ? `../../dist/${fileName}` : fileName, import.meta.url),
		settings: () => ({ datacenter: parts.datacenter, options: parts.options() }),
		get sockets() {
			return parts.sockets();
		},
		mayShare: () => parts.mayAnswer() && isShared(),
		isBusy() {
			const before = seenCount;
			seenCount = parts.questionCount();
			return seenCount - before >= busyCount && isShared();
		},
		receive(given, { versions, send }) {
			const reply = (message: ToThread) => send(message);
			const message = given as FromThread;
			if (message.kind === "wanted") {
				const { selection } = message;
				// After an error, the main thread answers the questions and logs it.
				read(selection, versions).then(reply, () => reply({ selection }));
			} else if (message.kind === "used") {
				parts.consumers?.lookedUp({ Kind: "service", Name: message.service }, message.name, message.client);
			} else {
				const { packet, socket, address, port } = message;
				// The socket answers it like its own questions, with the same limits.
				parts.sockets()[socket]?.emit("message", Buffer.from(packet.buffer), { address, port });
			}
		},
	};
}
