import { Agent } from "node:http";
import { Duplex } from "node:stream";
import { signalGroup } from "../../../../lib/process/group.ts";
import type { DockerCli } from "./docker-cli.ts";

/**
 * Connects to Docker's API through `docker system dial-stdio`. Connections are kept alive, so that polling does not
 * start a new process each time.
 */
export class EngineConnections extends Agent {
	readonly #cli: DockerCli;

	constructor(cli: DockerCli) {
		// By default, sshd allows ten sessions per connection, and Compose needs some of them.
		super({ keepAlive: true, maxSockets: 4 });
		this.#cli = cli;
	}

	override createConnection(): Duplex {
		const child = this.#cli.open(["system", "dial-stdio"], (reason) => connection.destroy(new Error(reason)));
		const connection: Duplex = new Duplex({
			read: () => child.stdout.resume(),
			// A write fails only if the process has exited, and that is already reported with its reason.
			write: (chunk: Buffer, _encoding, done) => child.stdin.write(chunk, () => done()),
			destroy(error, done) {
				if (child.pid !== undefined && child.exitCode === null) signalGroup(child.pid, "SIGKILL");
				done(error);
			},
		});
		child.stdout.on("data", (chunk: Buffer) => connection.push(chunk));

		// Node calls these TCP socket methods when it keeps a connection alive.
		const ignore = () => connection;
		return Object.assign(connection, { setKeepAlive: ignore, setTimeout: ignore, ref: ignore, unref: ignore });
	}
}
