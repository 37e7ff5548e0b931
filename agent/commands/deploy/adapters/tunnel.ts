/** Carries the calls of a `DeployAgent` through `docker exec` as lines of JSON, so that no token leaves disco's container. */

import { existsSync } from "node:fs";
import { createInterface } from "node:readline";
import { clientOptionsFromEnvironment, createClient } from "../../../../client/index.ts";
import { errorMessage } from "../../../../lib/errors.ts";
import { signalGroup } from "../../../../lib/process/group.ts";
import type { CommandIo } from "../../command.ts";
import { deployError } from "../errors.ts";
import { type DeployAgent, DirectAgent } from "./agent.ts";
import type { DockerCli } from "./docker-cli.ts";

/** Changes with each incompatible change of `DeployAgent`. */
const protocol = 1;
/** Both ends send an empty line this often, and give up after `silenceMs` without a line. */
const heartbeatMs = 2_000;
const silenceMs = 30_000;

type Call = Readonly<{ id: number; method: keyof DeployAgent; args: readonly unknown[] }>;
type Reply = Readonly<{ id: number; result?: unknown; error?: string }>;

export function openTunnel(cli: DockerCli, container: string, hostName: string): DeployAgent {
	const waiting = new Map<number, (reply: Reply) => void>();
	let lastId = 0;
	let failure: string | undefined;

	const child = cli.open(["exec", "--interactive", container, "disco", "deploy", `-serve=${protocol}`], end);
	const heartbeat = setInterval(() => child.stdin.write("\n"), heartbeatMs);
	const silence = setTimeout(() => {
		end("it does not respond");
		cli.hostIsLost();
	}, silenceMs);

	function end(reason: string): void {
		failure ??= /unknown command/.test(reason) ? "this version has no disco deploy; upgrade its container" : reason;
		clearInterval(heartbeat);
		clearTimeout(silence);
		if (child.pid !== undefined && child.exitCode === null) signalGroup(child.pid, "SIGKILL");
		for (const [id, settle] of waiting) settle({ id, error: failure });
	}

	createInterface(child.stdout).on("line", (line) => {
		silence.refresh();
		if (line === "") return;
		// Docker prints some of its own errors here.
		if (!/^\{"id":.*\}$/s.test(line)) return end(line);

		const reply = JSON.parse(line) as Reply;
		waiting.get(reply.id)?.(reply);
	});

	const remote = <Method extends keyof DeployAgent>(method: Method) =>
		(async (...args: readonly unknown[]) => {
			const id = ++lastId;
			const { result, error } = await new Promise<Reply>((resolve) => {
				if (failure !== undefined) return resolve({ id, error: failure });
				waiting.set(id, resolve);
				child.stdin.write(`${JSON.stringify({ id, method, args })}\n`);
			});

			waiting.delete(id);
			if (error !== undefined) throw deployError(`disco on ${hostName}: ${error}`);
			return result;
		}) as DeployAgent[Method];

	return {
		identify: remote("identify"),
		instances: remote("instances"),
		setMaintenance: remote("setMaintenance"),
		traffic: remote("traffic"),
		routeProblems: remote("routeProblems"),
		readLock: remote("readLock"),
		writeLock: remote("writeLock"),
		writeResult: remote("writeResult"),
		async close() {
			if (failure === undefined) await remote("close")().finally(() => end("the connection was closed"));
		},
	};
}

/** Runs in disco's container until the command is gone, and then releases what that has held. */
export async function serveTunnel(version: number, io: CommandIo): Promise<void> {
	if (version !== protocol) throw deployError("the command and the container need the same version of disco");

	const [client, maintainer] = [toolClient("balancer", io), toolClient("registrator", io)];
	const agent = new DirectAgent(client, maintainer);
	const lines = createInterface(process.stdin);
	const heartbeat = setInterval(() => io.stdout("\n"), heartbeatMs);
	const silence = setTimeout(() => lines.close(), silenceMs);
	lines.on("line", () => silence.refresh());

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
		clearTimeout(silence);
		process.stdin.destroy();
		await agent.close();
		client.close();
		maintainer.close();
	}
}

/** Every machine with disco-edge has the tokens of these tools, also one without a management token. disco-all has none. */
function toolClient(tool: string, { env }: CommandIo) {
	const tokenFile = `/data/agent/cluster/${tool}.token`;
	const access = existsSync(tokenFile) ? { tokenFile } : clientOptionsFromEnvironment(env);
	return createClient({ ...access, retry: { attemptsMax: 3 } });
}
