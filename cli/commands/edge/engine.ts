import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { DockerCli } from "../../../deploy/adapters/docker-cli.ts";
import { EngineConnections } from "../../../deploy/adapters/engine-connections.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { edgeHandoverDir } from "../../../protocol/routes/local-routes.ts";
import type { CommandIo } from "../../command.ts";

/** The options that an image can preset. Fields that are not named here are copied as they are. */
export interface Config {
	readonly [field: string]: unknown;
	readonly Env?: readonly string[] | null;
	readonly Cmd?: readonly string[] | null;
	readonly Labels?: Readonly<Record<string, string>> | null;
	readonly Healthcheck?: Readonly<Record<string, unknown>> | null;
}

export interface HostConfig {
	readonly [field: string]: unknown;
	readonly NetworkMode: string;
	readonly UTSMode?: string;
	readonly AutoRemove?: boolean;
	readonly Privileged?: boolean;
	readonly CapAdd?: readonly string[] | null;
	readonly Binds?: readonly string[] | null;
	readonly Mounts?: readonly { readonly Source?: string; readonly Target: string }[] | null;
}

export type ContainerOptions = Config & { readonly Image: string; readonly HostConfig: HostConfig };

export interface Container {
	readonly Id: string;
	/** The name, after a slash. */
	readonly Name: string;
	/** The ID of the image. */
	readonly Image: string;
	readonly RestartCount: number;
	readonly State: { readonly Running: boolean; readonly Restarting: boolean };
	readonly Config: Config & { readonly Image: string };
	readonly HostConfig: HostConfig;
	readonly Mounts: readonly { readonly Name?: string; readonly Destination: string }[];
}

export interface Image {
	readonly Id: string;
	readonly Config: Config;
}

/** What a container sees of the handover (docs/internals/handover.md). */
export interface HandoverState {
	/** The container that has last taken the volume. Undefined until that container's HAProxy has the ports. */
	readonly holder: string | undefined;
	/** The output of the container's health check, if that fails. */
	readonly problem: string | undefined;
}

const timeoutMs = 60_000;
const pullTimeoutMs = 1_800_000;
const logLinesMax = 20;

/** Prints the holder in the first line, and then the problems. The files are the same in all releases. */
const stateScript = `holder=$(cat ${edgeHandoverDir}/last)
if [ -e "${edgeHandoverDir}/trial-$holder" ]; then echo; else echo "$holder"; fi
problems=$(sh /opt/disco/health-check.sh /dev/disco-health.sock) || echo "\${problems:-the health check failed}"`;

/**
 * The Docker engine that the `docker` command uses. Options travel in the body of an API request, so that no variable
 * appears in the process list. Errors: `DOCKER_REFUSED`, `DOCKER_UNREACHABLE`, and `DEPLOY_FAILED` from `DockerCli`.
 */
export class EdgeEngine {
	readonly #cli: DockerCli;

	constructor(env: CommandIo["env"]) {
		this.#cli = new DockerCli(undefined, env);
	}

	inspect(name: string): Promise<Container | undefined> {
		return this.#call("GET", `/containers/${encodeURIComponent(name)}/json`);
	}

	inspectImage(name: string): Promise<Image | undefined> {
		return this.#call("GET", `/images/${name.split("/").map(encodeURIComponent).join("/")}/json`);
	}

	async pull(name: string): Promise<Image | undefined> {
		await this.#run(["pull", "--", name], pullTimeoutMs);
		return this.inspectImage(name);
	}

	/** Creates a container without starting it, and returns its ID. */
	async create(name: string, options: ContainerOptions): Promise<string> {
		const created = await this.#call<{ Id: string }>("POST", `/containers/create?name=${name}`, options);
		if (created === undefined) throw new DiscoError("DOCKER_REFUSED", `Docker has no image ${options.Image}`);
		return created.Id;
	}

	async start(id: string): Promise<void> {
		await this.#run(["start", id]);
	}

	async rename(id: string, name: string): Promise<void> {
		await this.#run(["rename", id, name]);
	}

	/** Stops a container, and removes it. Its volumes stay. */
	async remove(id: string, drainMs: number): Promise<void> {
		await this.#run(["stop", "-t", String(Math.ceil(drainMs / 1000)), id], drainMs + timeoutMs);
		await this.#run(["rm", id]);
	}

	async readState(id: string): Promise<HandoverState> {
		const [holder, ...problems] = (await this.#run(["exec", id, "sh", "-c", stateScript])).stdout.split("\n");
		return { holder: holder || undefined, problem: problems.join("; ") || undefined };
	}

	async readFile(container: string, path: string): Promise<string> {
		return (await this.#run(["exec", "--", container, "cat", path])).stdout;
	}

	/** Returns the end of the programs' messages. Standard output is left out, because it can have tokens. */
	async readLog(id: string): Promise<string> {
		return (await this.#run(["logs", `--tail=${logLinesMax}`, id])).stderr;
	}

	async #run(args: readonly string[], limitMs = timeoutMs) {
		const timeout = AbortSignal.timeout(limitMs);
		return this.#cli.run(args, timeout).catch((error: unknown) => {
			if (!timeout.aborted) throw error;
			throw new DiscoError("DOCKER_UNREACHABLE", `docker ${args[0]} did not finish within ${limitMs / 1000} s`);
		});
	}

	/** Returns undefined for the status 404. */
	async #call<Result>(method: string, path: string, body?: object): Promise<Result | undefined> {
		const agent = new EngineConnections(this.#cli);
		const headers = { "content-type": "application/json" };
		const exchange = async () => {
			const sent = request({ agent, method, path, headers, signal: AbortSignal.timeout(timeoutMs) });
			const [response] = (await once(sent.end(body && JSON.stringify(body)), "response")) as [IncomingMessage];
			return { status: response.statusCode ?? 0, content: await text(response) };
		};

		const { status, content } = await exchange()
			.catch((error: unknown) => {
				throw new DiscoError("DOCKER_UNREACHABLE", `Docker cannot be reached: ${errorMessage(error)}`);
			})
			.finally(() => agent.destroy());

		if (status === 404) return undefined;
		if (status >= 300) throw new DiscoError("DOCKER_REFUSED", `Docker responded with ${status}: ${content.trim()}`);
		return JSON.parse(content) as Result;
	}
}
