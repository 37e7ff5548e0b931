import { Agent } from "node:http";
import { Duplex } from "node:stream";
import { signalGroup } from "../../lib/process/group.ts";
import type { DockerCli } from "./docker-cli.ts";

/**
 * An HTTP agent that connects to Docker's API through `docker system dial-stdio`, which relays its standard input and
 * output to the engine. Each connection is one process. Connections are kept alive, so that polling does not start a
 * new process each time.
 */
export class EngineConnections extends Agent {
	readonly #cli: DockerCli;

	constructor(cli: DockerCli) {
		// Use at most four connections. Over SSH, each one is a session, and by default sshd allows only ten, some of which
		// Compose needs.
		super({ keepAlive: true, maxSockets: 4 });
		this.#cli = cli;
	}

	override createConnection(): Duplex {
		const child = this.#cli.open(["system", "dial-stdio"], (reason) => connection.destroy(new Error(reason)));
		const connection: Duplex = new Duplex({
			read: () => child.stdout.resume(),
			// Ignore write errors. They occur only if the process has exited, which the callback above reports with its
			// reason.
			write: (chunk: Buffer, _encoding, done) => child.stdin.write(chunk, () => done()),
			destroy(error, done) {
				if (child.pid !== undefined && child.exitCode === null) signalGroup(child.pid, "SIGKILL");
				done(error);
			},
		});
		child.stdout.on("data", (chunk: Buffer) => connection.push(chunk));

		// Node calls these TCP socket methods when it keeps a connection alive, so provide stubs for them.
		const ignore = () => connection;
		return Object.assign(connection, { setKeepAlive: ignore, setTimeout: ignore, ref: ignore, unref: ignore });
	}
}
