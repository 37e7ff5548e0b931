/**
 * Sends `DeployAgent` calls through `docker exec` as JSON lines, so that no ACL token has to leave the host's disco
 * container. `openTunnel` runs in the `disco deploy` command, and `serveTunnel` is the other end, inside the container.
 */

import { existsSync, readFileSync } from "node:fs";
import { Agent } from "node:http";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { clientOptionsFromEnvironment, createClient } from "../../client/index.ts";
import { dockerAddress } from "../../lib/docker/address.ts";
import { errorMessage } from "../../lib/errors.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { signalGroup } from "../../lib/process/group.ts";
import type { CommandIo } from "../../lib/terminal/command-io.ts";
import { unknownCommandText } from "../../protocol/api/matched-texts.ts";
import { deployError } from "../errors.ts";
import type { Recreation } from "../plan/rescue.ts";
import { type DeployAgent, DirectAgent } from "./agent.ts";
import type { DockerCli } from "./docker-cli.ts";
import { Engine } from "./engine.ts";
import { Maintenance } from "./maintenance.ts";
import { rescueService } from "./rescue.ts";

/** The version of the tunnel's protocol. Increase it whenever the command needs something new from `Tunnel`. */
const protocolVersion = 3;
/** Both ends send an empty line this often, and give up after `silenceMs` without a line. */
const heartbeatMs = 2_000;
const silenceMs = 30_000;

interface Tunnel extends DeployAgent {
	/** Announces that a recreation is starting, or that it has ended if `recreation` is null. */
	guard(recreation: Recreation | null): Promise<void>;
}

type Call = Readonly<{ id: number; method: keyof Tunnel; args: readonly unknown[] }>;
type Reply = Readonly<{ id: number; result?: unknown; error?: string }>;

/** Starts `disco deploy -serve` in disco's container, and returns an agent that forwards each call to it. */
export function openTunnel(cli: DockerCli, container: string, hostName: string): Tunnel {
	const pendingCalls = new Map<number, (reply: Reply) => void>();
	let lastId = 0;
	let failure: string | undefined;

	const child = cli.open(["exec", "--interactive", container, "disco", "deploy", `-serve=${protocolVersion}`], end);
	const heartbeat = setInterval(() => child.stdin.write("\n"), heartbeatMs);
	const silenceTimer = setTimeout(() => {
		end("not responding");
		cli.markHostLost();
	}, silenceMs);

	// Closes the tunnel, and fails all pending and future calls with the first reason.
	function end(reason: string): void {
		failure ??= reason.includes(unknownCommandText)
			? "this version does not support disco deploy; upgrade the disco container"
			: reason;
		clearInterval(heartbeat);
		clearTimeout(silenceTimer);
		if (child.pid !== undefined && child.exitCode === null) signalGroup(child.pid, "SIGKILL");
		for (const [id, settle] of pendingCalls) settle({ id, error: failure });
	}

	createInterface(child.stdout).on("line", (line) => {
		silenceTimer.refresh();
		if (line === "") return;

		// Docker prints some of its own errors to standard output.
		if (!/^\{"id":.*\}$/s.test(line)) return end(line);

		const reply = JSON.parse(line) as Reply;
		pendingCalls.get(reply.id)?.(reply);
	});

	const remoteMethod = <Method extends keyof Tunnel>(method: Method) =>
		(async (...args: readonly unknown[]) => {
			const id = ++lastId;
			const { result, error } = await new Promise<Reply>((resolve) => {
				if (failure !== undefined) return resolve({ id, error: failure });
				pendingCalls.set(id, resolve);
				child.stdin.write(`${JSON.stringify({ id, method, args })}\n`);
			});

			pendingCalls.delete(id);
			if (error !== undefined) throw deployError(`disco on ${hostName}: ${error}`);
			return result;
		}) as Tunnel[Method];

	return {
		identify: remoteMethod("identify"),
		instances: remoteMethod("instances"),
		setMaintenance: remoteMethod("setMaintenance"),
		setStandby: remoteMethod("setStandby"),
		files: remoteMethod("files"),
		probe: remoteMethod("probe"),
		traffic: remoteMethod("traffic"),
		recentTraffic: remoteMethod("recentTraffic"),
		routeProblems: remoteMethod("routeProblems"),
		routeStatus: remoteMethod("routeStatus"),
		forgetRoute: remoteMethod("forgetRoute"),
		readLock: remoteMethod("readLock"),
		writeLock: remoteMethod("writeLock"),
		writeResult: remoteMethod("writeResult"),
		readReleases: remoteMethod("readReleases"),
		writeReleases: remoteMethod("writeReleases"),
		guard: remoteMethod("guard"),
		async close() {
			if (failure === undefined) await remoteMethod("close")().finally(() => end("the connection was closed"));
		},
	};
}

/**
 * Serves calls inside disco's container until the command disconnects. It then releases the held requests and the
 * project's lock, and starts any service that was left stopped.
 */
export async function serveTunnel(version: number, io: CommandIo): Promise<void> {
	if (version !== protocolVersion) throw deployError("the CLI and the container must run the same version of disco");

	const [client, maintenanceClient] = [toolClient("balancer", io), toolClient("registrator", io)];
	const maintenance = new Maintenance(maintenanceClient);

	const lines = createInterface(process.stdin);
	const heartbeat = setInterval(() => io.stdout("\n"), heartbeatMs);
	const silenceTimer = setTimeout(() => lines.close(), silenceMs);
	lines.on("line", () => silenceTimer.refresh());

	let activeRecreation: Recreation | null = null;
	const agent: Tunnel = Object.assign(new DirectAgent(client, maintenance), {
		async guard(recreation: Recreation | null) {
			activeRecreation = recreation;
		},
	});

	try {
		for await (const line of lines) {
			if (line === "") continue;

			const { id, method, args } = JSON.parse(line) as Call;
			const reply = await (Reflect.apply(agent[method], agent, args) as Promise<unknown>).then(
				(result) => ({ id, result }),
				(error: unknown) => ({ id, error: errorMessage(error) }),
			);
			io.stdout(`${JSON.stringify(reply)}\n`);
		}
	} finally {
		clearInterval(heartbeat);
		clearTimeout(silenceTimer);
		process.stdin.destroy();

		// `agent.close` releases the lock, so it comes after the rescue. The next deployment thus waits until the rescue is
		// done.
		const cleanups = [maintenance.close(), rescueLocally(activeRecreation, io)];
		await Promise.allSettled(cleanups);
		await agent.close();
		client.close();
		maintenanceClient.close();
		await Promise.all(cleanups);
	}
}

/**
 * Rescues an interrupted recreation through Docker's Unix socket. Does nothing if the container reaches Docker at a TCP
 * address, which is usually a socket proxy.
 */
async function rescueLocally(recreation: Recreation | null, { env }: CommandIo): Promise<void> {
	if (recreation === null) return;
	const address = dockerAddress(env, { exists: existsSync, readText: (path) => readFileSync(path, "utf8") }, false);
	if (address.kind !== "socket") return;

	const connections = Object.assign(new Agent(), { createConnection: () => connect(address.path) });
	await rescueService(recreation, new Engine(connections, address.text), nodeClock);
}

/**
 * Returns a client that uses the token of a tool, such as the balancer. Every disco-edge machine has these tokens, even
 * if it has no management token. disco-all has no token files, so there the client is configured from the environment.
 */
function toolClient(tool: string, { env }: CommandIo) {
	const tokenFile = `/data/agent/cluster/${tool}.token`;
	const access = existsSync(tokenFile) ? { tokenFile } : clientOptionsFromEnvironment(env);
	return createClient({ ...access, retry: { attemptsMax: 3 } });
}
