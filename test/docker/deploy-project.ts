import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";
import { applicationMount } from "../support/application.mjs";
import { type CrowdOptions, startCrowd } from "../support/crowd/index.ts";
import { background, outcome, succeed } from "../support/programs.ts";

const disco = resolve("dist/disco.js");
const deployCommand = [disco, "deploy"];

interface ServiceOptions {
	readonly replicas?: number;
	readonly update?: object;
	readonly environment?: object;
	readonly [field: string]: unknown;
}

/** A Compose project in its own directory, whose route is `http://NAME.test`. */
export class DeployProject {
	readonly name: string;
	readonly directory = mkdtempSync(join(tmpdir(), "disco-deploy-"));
	readonly #options = { cwd: this.directory, timeoutMs: 240_000 };

	constructor(name: string) {
		this.name = name;
	}

	/** Returns a service that runs the crowd's application with a route. It exits immediately at the stop signal. */
	web(version: string, { replicas = 1, update, environment, ...fields }: ServiceOptions = {}) {
		return {
			image: "node:24-trixie-slim",
			command: ["node", "/app.mjs"],
			restart: "unless-stopped",
			volumes: [applicationMount],
			environment: {
				VERSION: version,
				RESPONSE_MS: "20",
				SERVICE_5000_ROUTE: `http://${this.name}.test`,
				...environment,
			},
			deploy: { replicas, update_config: { monitor: "1s", ...update } },
			...fields,
		};
	}

	write(services: object, more: object = {}): void {
		writeFileSync(join(this.directory, "compose.yaml"), JSON.stringify({ name: this.name, services, ...more }));
	}

	/**
	 * Starts a crowd that posts orders and leaves connections idle. By default it holds no streams, because the drain
	 * after a start-first update would wait 30 seconds for them.
	 */
	async visit(addresses: readonly string[], options: Partial<CrowdOptions> = {}) {
		const sites = addresses.map((address) => ({ url: `http://${this.name}.test/`, address }));
		const crowd = await startCrowd({ sites, kinds: ["post", "idle"], perSecond: 20, patienceMs: 30_000, ...options });

		/** Returns whether the last responses all came from this version. */
		const sees = (version: string) => {
			const { streak } = crowd.report();
			return streak.version === version && streak.count >= 6;
		};
		return { ...crowd, sees };
	}

	readonly docker = (...words: string[]) => succeed("docker", words, this.#options);
	readonly deploy = (...words: string[]) => succeed(process.execPath, [...deployCommand, ...words], this.#options);
	readonly rollBack = (...words: string[]) => succeed(process.execPath, [disco, "rollback", ...words], this.#options);
	readonly start = (...words: string[]) => background(process.execPath, [...deployCommand, ...words], this.#options);

	/** Runs a deployment that must exit with 1, and returns its output. */
	async failToDeploy(...words: string[]): Promise<string> {
		const { exitCode, stdout, stderr } = await outcome(process.execPath, [...deployCommand, ...words], this.#options);
		if (exitCode !== 1) throw new Error(`disco deploy exited with ${exitCode}\n${stdout}${stderr}`);
		return stdout + stderr;
	}

	/** Returns `NAME ID` of each container. */
	async containers(): Promise<readonly string[]> {
		const listed = await this.docker(
			"ps",
			"-a",
			"--format={{.Names}} {{.ID}}",
			`--filter=label=com.docker.compose.project=${this.name}`,
		);
		return listed.split("\n").filter(Boolean).sort();
	}

	async remove(): Promise<void> {
		await this.docker("compose", "-p", this.name, "down", "-v", "-t0");
		rmSync(this.directory, { recursive: true });
	}
}

/** Relays a socket to the test's engine, as SSH does. `cut` closes all its connections, and refuses new ones. */
export async function relayDocker(path: string): Promise<{ cut(): void }> {
	const enginePath = (process.env["DOCKER_HOST"] ?? "").replace("unix://", "");
	const clients: Socket[] = [];
	const server = createServer({ allowHalfOpen: true }, (client) => {
		clients.push(client);
		pipeline(client, connect({ path: enginePath, allowHalfOpen: true }), client, () => client.destroy());
	});
	await once(server.listen(path).unref(), "listening");

	return {
		cut() {
			server.close();
			for (const client of clients) client.destroy();
		},
	};
}

/**
 * Starts a request that stays open. The returned function completes it, and returns whether its response was complete.
 */
export async function openStream(host: string): Promise<() => Promise<boolean>> {
	const sent = request({ host: "127.0.0.1", method: "PUT", path: "/echo", headers: { host }, agent: false });
	sent.write("first ");
	const [response] = (await once(sent, "response")) as [IncomingMessage];
	sent.on("error", (error) => response.destroy(error));

	const isComplete = text(response).then(
		(body) => body === "first last",
		() => false,
	);
	return () => {
		sent.end("last");
		return isComplete;
	};
}
