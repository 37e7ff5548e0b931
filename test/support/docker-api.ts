import { createHash } from "node:crypto";
import { createServer, type ServerResponse } from "node:http";
import { type ContainerDraft, inspectResponse } from "../../registrator/testing/containers.ts";

/**
 * A simulated Docker engine that serves the four calls that the registrator uses, over HTTP on a socket. The containers
 * are not real, so there can be more of them and they can change faster. The responses are as large as a real engine's.
 */
export interface DockerApi {
	/** The value for `DOCKER_HOST`. */
	readonly address: string;
	/** Starts a container that publishes port 80 as `hostPort`, unless `draft` overrides that. */
	start(name: string, hostPort: number, draft?: ContainerDraft): void;
	die(name: string): void;
	/** Starts a container that has died. */
	startAgain(name: string): void;
	/** Like `die`, but also reports that the container was removed. */
	remove(name: string): void;
	/** Drops every connection, like an engine that restarts, and keeps serving. */
	restart(): void;
	close(): Promise<void>;
}

interface Simulated {
	readonly id: string;
	readonly inspect: object;
	readonly listed: object;
}

/** Starts the engine on the socket with this path. */
export async function startDockerApi(socket: string): Promise<DockerApi> {
	const running = new Map<string, Simulated>();
	const restarts = new Map<string, () => Simulated>();
	const listeners = new Set<ServerResponse>();
	const json = (response: ServerResponse, status: number, body: unknown) =>
		response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));

	const server = createServer((request, response) => {
		const path = (request.url ?? "").split("?")[0] ?? "";
		const id = /^\/containers\/(\w+)\/json$/.exec(path)?.[1];
		if (path === "/_ping") response.end("OK");
		else if (path === "/containers/json")
			json(
				response,
				200,
				[...running.values()].map(({ listed }) => listed),
			);
		else if (path === "/events") {
			response.writeHead(200, { "content-type": "application/json" }).flushHeaders();
			listeners.add(response);
			response.on("close", () => listeners.delete(response));
		} else if (id !== undefined) {
			const container = [...running.values()].find((each) => each.id === id);
			json(response, container === undefined ? 404 : 200, container?.inspect ?? { message: "no such container" });
		} else json(response, 404, { message: "not simulated" });
	});

	await new Promise<void>((resolve) => server.listen(socket, resolve));
	const tell = (action: string, name: string, id: string) => {
		const nanoseconds = process.hrtime.bigint() - hrtimeAtStart + BigInt(startedAtMs) * 1_000_000n;
		const attributes = { name, image: "acme/foobar:1.2", ...(action === "die" ? { exitCode: "137" } : {}) };
		const event = { Type: "container", Action: action, Actor: { ID: id, Attributes: attributes } };
		// JSON.stringify cannot write this number of nanoseconds exactly.
		const line = JSON.stringify(event).replace(/\}$/, `,"timeNano":${nanoseconds}}\n`);
		for (const listener of listeners) listener.write(line);
	};

	return {
		address: `unix://${socket}`,
		start(name, hostPort, draft) {
			const container = simulated(name, hostPort, draft);
			restarts.set(name, () => simulated(name, hostPort, draft, container.id));
			running.set(name, container);
			tell("start", name, container.id);
		},
		startAgain(name) {
			const container = restarts.get(name)?.() as Simulated;
			running.set(name, container);
			tell("start", name, container.id);
		},
		die(name) {
			const container = running.get(name);
			running.delete(name);
			if (container !== undefined) tell("die", name, container.id);
		},
		remove(name) {
			const container = running.get(name);
			running.delete(name);
			if (container !== undefined) for (const action of ["die", "destroy"]) tell(action, name, container.id);
		},
		restart: () => server.closeAllConnections(),
		close: () =>
			new Promise((resolve) => {
				server.close(() => resolve());
				server.closeAllConnections();
			}),
	};
}

const startedAtMs = Date.now();
const hrtimeAtStart = process.hrtime.bigint();
/** Padding about the size of a real engine's data on mounts, limits and the graph driver. */
const restOfInspection = { HostConfig: { Padding: "x".repeat(4_000) } };

let started = 0;

function simulated(name: string, hostPort: number, overrides: ContainerDraft = {}, knownId?: string): Simulated {
	started++;
	const id = knownId ?? createHash("sha256").update(`${name} ${started}`).digest("hex");
	const address = overrides.addresses?.["bridge"] ?? "172.17.0.2";
	const draft = { name, published: { "80/tcp": [`0.0.0.0:${hostPort}`] }, environment: { SERVICE_NAME: "api" } };
	const response = inspectResponse({ ...draft, ...overrides }) as {
		readonly HostConfig: object;
		readonly State: object;
	};

	return {
		id,
		inspect: {
			...response,
			Id: id,
			State: { ...response.State, StartedAt: new Date().toISOString() },
			HostConfig: { ...restOfInspection.HostConfig, ...response.HostConfig },
		},
		listed: {
			Id: id,
			Names: [`/${name}`],
			Image: "acme/foobar:1.2",
			State: "running",
			Status: "Up 1 second",
			Labels: {},
			Ports: [{ IP: "0.0.0.0", PrivatePort: 80, PublicPort: hostPort, Type: "tcp" }],
			NetworkSettings: { Networks: { bridge: { IPAddress: address } } },
			Mounts: [],
		},
	};
}
