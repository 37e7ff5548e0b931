import { errorMessage } from "../../lib/errors.ts";
import type { SocketAddress } from "../../lib/haproxy/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { detectFeatures } from "./features.ts";
import { parseInfo, parseServers } from "./parse-replies.ts";
import type { ServersByBackend } from "./running-process.ts";
import { findUnmanagedServers, parseSections, type Section } from "./section.ts";

/** A socket of HAProxy's Runtime API. */
export interface Socket {
	readonly name: string;
	readonly address: SocketAddress;
	/** Sends one command and returns the reply. */
	readonly ask: (command: string) => Promise<string>;
}

/** The servers that exist in the running HAProxy and in its configuration file, by backend. */
export interface ExistingServers {
	/** Undefined if no HAProxy has replied. */
	readonly running: { readonly addsServers: boolean; readonly servers: ServersByBackend } | undefined;
	readonly sections: ReadonlyMap<string, Section>;
	/** The names of the servers that users added by hand next to ours, which we do not manage. */
	readonly others: ReadonlyMap<string, ReadonlySet<string>>;
}

/** Reads the existing servers from the first HAProxy that replies, and from the text of its configuration file. */
export async function readExistingServers(
	sockets: readonly Socket[],
	readText: () => Promise<string>,
	log: Logger,
): Promise<ExistingServers> {
	const running = await readFirstReachable(sockets, log);
	const text = await readText();
	const sections = new Map(parseSections(text).map((section) => [section.backend, section]));
	return { running, sections, others: findUnmanagedServers(text) };
}

async function readFirstReachable(sockets: readonly Socket[], log: Logger): Promise<ExistingServers["running"]> {
	for (const { ask } of sockets) {
		try {
			const { addsServers } = detectFeatures(parseInfo(await ask("show info")).version);
			return { addsServers, servers: parseServers(await ask("show servers state")) };
		} catch (error) {
			log.debug(errorMessage(error));
		}
	}
	return undefined;
}
