import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, renameSync, statSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import type { Activity } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { FileWatch } from "../../lib/node/file-watch.ts";
import { findThreadScript, runOneShotThread } from "../../lib/node/one-shot-thread.ts";
import { isSlowHash } from "../options/auth-users.ts";
import { type Login, PasswordVerifier } from "./verifier.ts";

const threadFile = "disco-template.password-thread.mjs";
const lineLengthMax = 2_048;
const connectionsMax = 1_024;
const socketCheckMs = 2_000;

interface Options {
	/** HAProxy's chroot directory, in which it finds its sockets. */
	readonly jail: string;
	readonly activity: Activity;
	readonly log: Logger;
}

/**
 * Verifies passwords whose hashes are too slow for HAProxy to compute itself. HAProxy's script passwords.lua connects
 * to a Unix socket and sends one line, `CLIENT_IP HASH PASSWORD_IN_HEX`. The reply is one line: `right`, `wrong`, or
 * `unknown` if the password could not be verified.
 */
export class PasswordService {
	readonly #options: Options;
	readonly #verifier = new PasswordVerifier(matchesInThread);

	constructor(options: Options) {
		this.#options = options;
	}

	/** Resolves after the signal has been aborted. Rejects if the socket cannot be opened. */
	async run(signal: AbortSignal): Promise<void> {
		// When a new balancer process takes over, it replaces our socket with its own. Put ours back, because the new
		// process may still fail to start, and either process can verify passwords.
		while (!signal.aborted) await this.#listenUntilReplaced(signal);
	}

	async #listenUntilReplaced(signal: AbortSignal): Promise<void> {
		const { jail, activity, log } = this.#options;
		const server = createServer((socket) => this.#serve(socket));
		server.maxConnections = connectionsMax;
		server.on("error", (error) => log.debug(`routes: passwords: ${error.message}`));

		// Listen on a temporary path and then rename it. Closing a server deletes the path that it was opened on, and the
		// final path may belong to another balancer's socket by then.
		const temporary = join(jail, `${randomBytes(3).toString("hex")}.sock`);
		const path = join(jail, "hashes.sock");
		const file = new FileWatch([path], () => activity.notify());
		try {
			await once(server.listen(temporary), "listening");
			// HAProxy connects as a different user. This mode is safe, because the jail's parent directory keeps all other
			// users out.
			chmodSync(temporary, 0o666);
			const { ino } = statSync(temporary);
			renameSync(temporary, path);

			// Wait until the path no longer refers to our socket.
			let isWatched = false;
			do {
				await activity.waitForTick(socketCheckMs, signal, { hasWork: !isWatched });
				isWatched = file.arm();
			} while (!signal.aborted && statSync(path, { throwIfNoEntry: false })?.ino === ino);
		} finally {
			file.close();
			server.close();
		}
	}

	#serve(socket: Socket): void {
		let line = "";
		socket.on("error", (error) => this.#options.log.debug(`routes: passwords: ${error.message}`));
		socket.setEncoding("latin1").on("data", (text: string) => {
			line += text;
			if (line.length > lineLengthMax) socket.destroy();
			else if (line.endsWith("\n")) void this.#verify(line.trimEnd()).then((result) => socket.end(`${result}\n`));
		});
	}

	async #verify(line: string): Promise<string> {
		const [client = "", hash = "", passwordHex = ""] = line.split(" ");
		if (!isSlowHash(hash)) return "unknown";

		try {
			return await this.#verifier.verify({ client, hash, passwordHex });
		} catch (error) {
			this.#options.log.error(`failed to verify a password: ${errorMessage(error)}`);
			return "unknown";
		}
	}
}

/**
 * Checks a password in a new worker thread. Threads are not reused, so that an idle balancer spends no memory on one.
 */
function matchesInThread(login: Login): Promise<boolean> {
	const program = findThreadScript(threadFile);
	if (program === undefined) throw new DiscoError("THREAD_MISSING", `${threadFile} is missing; reinstall disco`);
	return runOneShotThread<boolean>(program, { workerData: login });
}
