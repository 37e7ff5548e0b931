import { statSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { dirname, relative, resolve } from "node:path";
import { type Clock, pause } from "../env/index.ts";
import { DiscoError, errorCode } from "../errors.ts";
import { nodeClock } from "./clock.ts";

/** A file that only one running tool may write. */
export interface ClaimedFile {
	/** The path at the end of all symbolic links, or a pattern that stands for many files. */
	readonly path: string;
	/** For a pattern, what it is filled in with. Another tool may use the same pattern for other files. */
	readonly items?: string | undefined;
}

interface Claim extends ClaimedFile {
	readonly name: string;
	/** Undefined if the system allows no such socket. */
	readonly server: Server | undefined;
}

/** How long to wait for the previous tool, which may still be exiting during a restart. */
const patienceMs = 3_000;
const retryMs = 100;
const replyTimeoutMs = 500;
/** Some versions of Node pad a shorter name to this length and others do not, so they would miss each other. */
const nameLength = 108;

/**
 * Keeps a second tool away from a destination. A claim is a listening socket in Linux's abstract namespace. It needs no
 * writable directory, and ends with its process, however that ends. Tools in different network namespaces, and tools on
 * other systems, do not see each other.
 */
export class DestinationClaims {
	readonly #clock: Clock;
	/** The claims by the absolute path of their file. */
	#claims = new Map<string, Claim>();
	#patterns: readonly string[] = [];

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** Replaces the claims of this process. After the error `DESTINATION_IN_USE`, it keeps the previous ones. */
	async set(files: readonly ClaimedFile[]): Promise<void> {
		if (process.platform !== "linux") return;

		const previous = [...this.#claims.values()];
		const servers = new Map(previous.map(({ name, server }) => [name, server]));
		const next = new Map<string, Claim>();
		const deadlineMs = this.#clock.monotonicMs() + patienceMs;

		try {
			for (const { path: given, items } of files) {
				const path = resolve(given);
				const name = await socketName({ path, items });
				if (!servers.has(name)) servers.set(name, await this.#take(name, path, deadlineMs));
				next.set(path, { path, items, name, server: servers.get(name) });
			}

			this.#claims = next;
			this.#patterns = [...next.values()].flatMap(({ path, items }) => (items === undefined ? [] : path));
		} finally {
			const kept = new Set([...this.#claims.values()].map(({ name }) => name));
			for (const [name, server] of servers) if (!kept.has(name)) server?.close();
		}
	}

	release(): void {
		for (const { server } of this.#claims.values()) server?.close();
		this.#claims = new Map();
	}

	/**
	 * Moves a claim to the directory that has the file's path now, which may have been created or replaced. Call it
	 * before a write. Error: `DESTINATION_IN_USE`.
	 */
	async renew(file: string): Promise<void> {
		if (this.#claims.size === 0) return;

		for (const path of this.#claims.has(resolve(file)) ? [resolve(file)] : this.#patterns) {
			const claim = this.#claims.get(path);
			const name = claim && (await socketName(claim));
			if (claim === undefined || name === undefined || name === claim.name || this.#claims.get(path) !== claim)
				continue;

			// Another write of this process must not take the new name for a rival's.
			const moving = { ...claim, name };
			this.#claims.set(path, moving);
			let renewed = claim;
			try {
				renewed = { ...moving, server: await this.#take(name, path, 0) };
				claim.server?.close();
			} finally {
				if (this.#claims.get(path) === moving) this.#claims.set(path, renewed);
				else renewed.server?.close();
			}
		}
	}

	async #take(name: string, path: string, deadlineMs: number): Promise<Server | undefined> {
		for (;;) {
			const server = await listen(name);
			if (server !== "taken") return server;
			if (this.#clock.monotonicMs() >= deadlineMs) break;
			await pause(retryMs, this.#clock);
		}

		const pid = await askProcessId(name);
		throw new DiscoError(
			"DESTINATION_IN_USE",
			`another disco-template or disco-env${pid === undefined ? "" : ` (process ${pid})`} already writes ${path}; stop it, or choose another destination`,
		);
	}
}

/**
 * Names the file by the identity of the nearest directory that exists, because two containers can have different files
 * at one path, or one file at different paths. The time of creation tells a directory from a deleted one with its
 * inode.
 */
async function socketName({ path, items = "" }: ClaimedFile): Promise<string> {
	const { createHash } = await import("node:crypto");

	let directory = dirname(path);
	while (identify(directory) === undefined && directory !== dirname(directory)) directory = dirname(directory);

	const hash = createHash("sha256").update([identify(directory), relative(directory, path), items].join("\0"));
	return `\0disco-destination-${hash.digest("hex")}`.padEnd(nameLength, "-");
}

/** Returns undefined for a directory that is missing or hidden. The first write reports that. */
function identify(directory: string): string | undefined {
	try {
		const { dev, ino, birthtimeNs, ctimeNs } = statSync(directory, { bigint: true });
		return `${dev} ${ino} ${hasBirthTimes() || birthtimeNs !== ctimeNs ? birthtimeNs : 0}`;
	} catch (error) {
		if (errorCode(error) === undefined) throw error;
		return undefined;
	}
}

/** Without the system call `statx`, Node reports the time of the last change as that of creation, even for `/proc`. */
function hasBirthTimes(): boolean {
	return statSync("/proc", { bigint: true, throwIfNoEntry: false })?.birthtimeNs === 0n;
}

function listen(name: string): Promise<Server | "taken" | undefined> {
	return new Promise((done) => {
		// The one who asks may have given up, which is no concern of this process.
		const server = createServer((socket) => socket.on("error", () => {}).end(`${process.pid}`, () => socket.destroy()));
		// A sandbox can forbid such sockets. The tool then works without this guard, as on other systems.
		server.on("error", (error) => done(errorCode(error) === "EADDRINUSE" ? "taken" : undefined));
		server.listen(name, () => done(server.unref()));
	});
}

/** Returns the process ID of a claim's holder, or undefined if it does not reply. */
function askProcessId(name: string): Promise<string | undefined> {
	return new Promise((done) => {
		const socket = connect({ path: name, timeout: replyTimeoutMs });
		const finish = (reply = "") => {
			socket.destroy();
			done(/^\d{1,10}$/.test(reply) ? reply : undefined);
		};

		socket.setEncoding("latin1").once("data", finish);
		for (const event of ["error", "timeout", "close"]) socket.on(event, () => finish());
	});
}

export const destinationClaims = new DestinationClaims(nodeClock);
