import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, renameSync, statSync } from "node:fs";
import { createServer, type Socket } from "node:net";
import { join } from "node:path";
import { type Clock, pause, untilBeatMs } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { runOneShotThread, threadProgram } from "../../../lib/node/one-shot-thread.ts";
import { isSlowHash } from "../options/auth-users.ts";
import { type Login, PasswordVerifier } from "./verifier.ts";

const threadFile = "disco-template.password-thread.mjs";
const lineLengthMax = 2_048;
const connectionsMax = 1_024;
const socketCheckMs = 2_000;

interface Options {
	/** The directory in which HAProxy finds its sockets. */
	readonly jail: string;
	readonly clock: Clock;
	readonly log: Logger;
}

/**
 * Verifies slow password hashes for HAProxy. passwords.lua sends one line, `CLIENT HASH PASSWORD_IN_HEX`, and receives
 * the result as one line.
 */
export class PasswordService {
	readonly #options: Options;
	readonly #verifier = new PasswordVerifier(matchesInThread);

	constructor(options: Options) {
		this.#options = options;
	}

	/** Resolves after the signal has been aborted. Rejects if the socket cannot be opened. */
	async run(signal: AbortSignal): Promise<void> {
		// During a handover, another balancer replaces the socket. Reopen it, because that balancer may still fail, and
		// either one can do the work.
		while (!signal.aborted) await this.#listenUntilReplaced(signal);
	}

	async #listenUntilReplaced(signal: AbortSignal): Promise<void> {
		const { jail, clock, log } = this.#options;
		const server = createServer((socket) => this.#serve(socket));
		server.maxConnections = connectionsMax;
		server.on("error", (error) => log.debug(`routes: passwords: ${error.message}`));

		// Listen on a temporary path, because closing a server removes its path, which by then may be a successor's socket.
		const temporary = join(jail, `${randomBytes(3).toString("hex")}.sock`);
		const path = join(jail, "hashes.sock");
		try {
			await once(server.listen(temporary), "listening");
			// HAProxy connects as another user. The parent directory of its jail keeps all other users out.
			chmodSync(temporary, 0o666);
			const { ino } = statSync(temporary);
			renameSync(temporary, path);

			do await pause(untilBeatMs(socketCheckMs, clock), clock, signal);
			while (!signal.aborted && statSync(path, { throwIfNoEntry: false })?.ino === ino);
		} finally {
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

/** Each hash gets a new thread, so that an idle balancer spends no memory on one. */
function matchesInThread(login: Login): Promise<boolean> {
	const program = threadProgram(threadFile);
	if (program === undefined) throw new DiscoError("THREAD_MISSING", `${threadFile} is missing; reinstall disco`);
	return runOneShotThread<boolean>(program, { workerData: login });
}
