import { once } from "node:events";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import Docker from "dockerode";
import { exchange } from "../agents.ts";
import { agentHost } from "./stack.ts";

/** An instance that responds to each request with its name, which is also its service ID. */
export interface Instance {
	readonly name: string;
	readonly service: string;
}

/** A way to add instances to the catalog. */
export interface InstanceSource {
	/** Resolves with the time from which the instance's latency counts. */
	start(instance: Instance): Promise<number>;
	stop(instance: Instance): Promise<unknown>;
	close(): Promise<void>;
}

/** Uses the same clock as Docker's events. */
export function nowMs(): number {
	return performance.timeOrigin + performance.now();
}

/** Creates a container for each instance. They listen as soon as they run, and have no check. */
export async function createContainers(instances: readonly Instance[]): Promise<InstanceSource> {
	const docker = new Docker();
	for (const { name, service } of instances) {
		await docker.createContainer({
			name,
			Image: "busybox:static",
			Cmd: ["sh", "-c", `printf ${name} >/tmp/index.html; exec httpd -f -p 5000 -h /tmp`],
			Env: [`SERVICE_5000_NAME=${service}`, `SERVICE_5000_ID=${name}`],
			ExposedPorts: { "5000/tcp": {} },
		});
	}

	const events = (await docker.getEvents({ filters: { type: ["container"], event: ["start"] } })) as Readable;
	const lines = createInterface({ input: events }).setMaxListeners(0);
	lines.on("line", (line) => {
		const { Actor, timeNano } = JSON.parse(line) as { Actor: { Attributes: { name: string } }; timeNano: number };
		lines.emit(`start ${Actor.Attributes.name}`, timeNano / 1e6);
	});

	return {
		async start({ name }) {
			const [[atMs]] = await Promise.all([once(lines, `start ${name}`), docker.getContainer(name).start()]);
			return atMs as number;
		},
		stop: ({ name }) => docker.getContainer(name).kill(),
		async close() {
			events.destroy();
			for (const { name } of instances) await docker.getContainer(name).remove({ force: true });
		},
	};
}

/** Registers instances directly at the agent. Each has its own loopback address, and this process responds for all. */
export async function createRegistrations(instances: readonly Instance[]): Promise<InstanceSource> {
	const addressOf = new Map(instances.map(({ name }, at) => [name, `127.0.9.${at + 1}`]));
	const nameAt = new Map([...addressOf].map(([name, address]) => [address, name]));
	const server = createServer((request, response) => response.end(nameAt.get(request.socket.localAddress ?? "")));
	await once(server.listen(5_000, "0.0.0.0"), "listening");

	async function put(path: string, body?: object): Promise<void> {
		const { status, text } = await exchange(agentHost, "PUT", `/v1/agent/service/${path}`, JSON.stringify(body));
		if (status !== 200) throw new Error(`${path}: status ${status}: ${text}`);
	}

	return {
		async start({ name, service }) {
			const atMs = nowMs();
			await put("register", { ID: name, Name: service, Address: addressOf.get(name), Port: 5_000 });
			return atMs;
		},
		stop: ({ name }) => put(`deregister/${name}`),
		close: async () => server.close().closeAllConnections(),
	};
}
