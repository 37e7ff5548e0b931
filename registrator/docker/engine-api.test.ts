import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { createServiceSource } from "../mapping/service-source.ts";
import { tagsTemplate } from "../mapping/tags/template.ts";
import { createStatus } from "../report/status.ts";
import { startStatusServer } from "../report/status-server.ts";
import { runOnce } from "../sync/once.ts";
import { runSync, type SyncOptions } from "../sync/sync.ts";
import { fakeBackend } from "../testing/fake-backend.ts";
import { plainMapping } from "../testing/mapping.ts";
import { recordedEngine } from "../testing/recorded-engine.ts";
import { parseContainer } from "./container.ts";
import type { DockerEvent } from "./docker.ts";
import { connectDocker } from "./events.ts";

// API 1.52 returns addresses only in `Networks`, and omits unset fields.

let engine: Awaited<ReturnType<typeof recordedEngine>>;
beforeEach(async () => {
	engine = await recordedEngine();
});
afterEach(() => engine.close());

const connect = (callMs = 5_000, logger = silentLogger) =>
	connectDocker({ kind: "socket", path: engine.socketPath, text: `unix://${engine.socketPath}` }, { logger, callMs });

async function setUp({ callMs = 5_000, tags = "", internal = false } = {}) {
	const lines: string[] = [];
	const logger = createLogger({ level: "info", clock: nodeClock, write: (line) => void lines.push(line) });
	const backend = fakeBackend();
	const options: SyncOptions = {
		docker: await connect(callMs, logger),
		backend,
		clock: nodeClock,
		logger,
		mapServices: createServiceSource(
			tagsTemplate(tags, () => Promise.reject(new Error("no documents"))),
			{
				...plainMapping,
				internal,
			},
		),
		owner: "host",
		deregistration: "always",
		resyncMs: 0,
		refreshMs: 0,
		reconcileMs: 50,
		cleanup: false,
		retry: { attempts: 0, intervalMs: 1 },
		status: createStatus(),
		waitsForDocker: false,
		dry: false,
	};

	return { options, backend, lines };
}

const { signal } = new AbortController();

test("TCP, UDP and SCTP on one port are three services, and skipped ports are logged once", async () => {
	const { options, backend, lines } = await setUp();
	expect(await runOnce(options, signal)).toBe(0);
	expect([...backend.entries.keys()].sort()).toEqual(["host:dns:53", "host:dns:53:sctp", "host:dns:53:udp"]);
	const skipped = lines.filter((line) => line.includes("skipped"));
	expect(skipped).toEqual([
		expect.stringContaining("[INFO]  container api is skipped: it publishes none of its ports (80/tcp)"),
	]);
});

test("-internal reads addresses from the networks, and templates have the fields that API 1.52 removed", async () => {
	const { options } = await setUp({
		internal: true,
		tags: "{{.NetworkSettings.IPAddress}},{{.NetworkSettings.Gateway}}",
	});
	const inspects = await Promise.all(
		(await options.docker.list({ ended: false })).map(({ id }) => options.docker.inspect(id)),
	);
	const mapped = await Promise.all(inspects.map((inspect) => options.mapServices(parseContainer(inspect), undefined)));
	const services = mapped.flatMap((each) => each.services);

	expect(services.map(({ name, address, port, tags }) => `${name} ${address}:${port} ${tags}`)).toEqual([
		"api-53 172.17.0.2:53 172.17.0.2,172.17.0.1,sctp",
		"api-53 172.17.0.2:53 172.17.0.2,172.17.0.1",
		"api-53 172.17.0.2:53 172.17.0.2,172.17.0.1,udp",
		"api 172.20.0.2:80 172.20.0.2,172.20.0.1",
	]);
});

test("a damaged event does not end the stream", async () => {
	const docker = await connect();
	const events: DockerEvent[] = [];
	const stop = new AbortController();
	const followed = docker.follow({
		signal: stop.signal,
		onOpen() {
			for (const line of ["{", "null", "7", '{"Actor":null}', "\u001e", JSON.stringify(engine.event)])
				engine.emit(line);
		},
		onEvent(event) {
			events.push(event);
			stop.abort();
		},
	});

	await followed;
	expect(events).toMatchObject([{ kind: "start", containerName: "api" }]);
});

describe("an engine that accepts connections and never responds", () => {
	test("calls fail with a hint", async () => {
		engine.hanging = true;
		const docker = await connect(100);
		const message = /accepts connections but did not respond within 0.1 s; is the engine overloaded or stopped\?$/;
		const nothing = { signal, onOpen() {}, onEvent() {} };
		for (const call of [docker.ping(), docker.list({ ended: false }), docker.inspect("x"), docker.follow(nothing)]) {
			await expect(call).rejects.toThrow(message);
		}
	});

	test("/ready reports this, and the engine's return", async () => {
		const { options, backend } = await setUp();
		const { docker, status } = options;
		const server = await startStatusServer("127.0.0.1:0", {
			logger: silentLogger,
			version: "0",
			registry: backend.name,
			sources: [
				{
					owner: "host",
					address: docker.address,
					status,
					isResponding: docker.isResponding ?? (async () => true),
					overview: () => undefined,
				},
			],
		});
		const stop = new AbortController();
		const running = runSync(options, stop.signal);
		const ready = async () => (await fetch(`${server.url}/ready`)).status;

		await expect.poll(ready, { timeout: 20_000 }).toBe(200);
		engine.hanging = true;
		// Even the first request must fail, before any of the registrator's own calls has timed out.
		expect(await ready()).toBe(503);

		engine.hanging = false;
		await expect.poll(ready, { timeout: 20_000 }).toBe(200);
		stop.abort();
		await running;
		await server.close();
	});
});
