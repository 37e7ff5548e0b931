import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import type { CheckKindName } from "../../agent/registration/check-kinds.ts";
import { eventually } from "../../test/support/programs.ts";
import { threadsMs } from "./cpu.ts";
import { generate, send } from "./inputs.ts";
import type { DataSet, Row, Site } from "./row.ts";

const host = "127.0.77.9";
const [httpPort, http2Port] = [8_080, 8_081];
const [httpAddress, http2Address] = [`${host}:${httpPort}`, `${host}:${http2Port}`];

/** The `DOCKER_HOST` of the agents, at which the targets answer the three requests of a Docker check. */
export const dockerAddress = `tcp://${httpAddress}`;

/** Starts the servers that the checks ask. They do not keep the process alive. */
export async function startCheckTargets(): Promise<void> {
	const http = createHttpServer((request, response) => {
		response.writeHead(request.url?.endsWith("/exec") ? 201 : 200, { "content-type": "application/json" });
		response.end(request.url?.endsWith("/start") ? "" : '{"Id":"1","ExitCode":0}');
	});
	http.on("upgrade", (_, socket) => {
		socket.on("error", () => socket.destroy()).resume();
		socket.end("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n");
	});

	const servingMessage = Buffer.from([0, 0, 0, 0, 2, 8, 1]);
	const http2 = createHttp2Server((request, response) => {
		request.resume();
		response.writeHead(200, { "content-type": "application/grpc" }).addTrailers({ "grpc-status": "0" });
		response.end(servingMessage);
	});

	const udp = createSocket("udp4", (message, { port, address }) => udp.send(message, port, address));
	const servers = [http.listen(httpPort, host), http2.listen(http2Port, host), udp.bind(httpPort, host)];
	await Promise.all(servers.map((server) => once(server.unref(), "listening")));
}

interface Kind {
	readonly check: object;
	/** Causes one result for each check, for the kinds that have no interval. */
	readonly update?: (site: Site, ids: readonly string[], round: number) => Promise<unknown>;
	readonly data?: DataSet;
}

const Interval = "1s";
const rounds = 3;
const manyChecks: DataSet = { size: 50 };

/** How each kind of check is measured, or why it is not. */
export const measuredKinds: Readonly<Record<CheckKindName, Kind | string>> = {
	http: { check: { HTTP: `http://${httpAddress}/`, Interval } },
	tcp: { check: { TCP: httpAddress, Interval } },
	udp: { check: { UDP: httpAddress, Interval } },
	grpc: { check: { GRPC: http2Address, Interval } },
	h2ping: { check: { H2PING: http2Address, H2PingUseTLS: false, Interval }, data: { size: 20 } },
	docker: { check: { DockerContainerID: "app", Args: ["true"], Interval }, data: { size: 10 } },
	script: { check: { Args: ["true"], Interval }, data: { size: 5 } },
	ttl: {
		check: { TTL: "10m", Status: "passing" },
		data: { size: 20 },
		async update(site, ids) {
			for (const id of ids) await send(site, "PUT", `agent/check/pass/${id}`);
		},
	},
	alias: {
		check: { AliasService: "aliased" },
		data: { size: 20 },
		update: (site, _, round) => send(site, "PUT", `agent/check/${round % 2 === 0 ? "warn" : "pass"}/service:aliased`),
	},
	os_service: "works only on Windows",
};

/** Returns the agent's CPU time for one result of each check. */
async function roundMs(site: Site, { check, update }: Kind): Promise<number> {
	const ids = generate(site, (word) => word);
	const Checks = ids.map((CheckID) => ({ CheckID, ...check }));
	await send(site, "PUT", "agent/service/register", { Name: "aliased", Check: { TTL: "10m", Status: "passing" } });
	await send(site, "PUT", "agent/service/register", { Name: "checked", Checks });

	try {
		await eventually("all checks pass in the catalog", async () => {
			const listed: { Status: string }[] = JSON.parse((await send(site, "GET", "health/checks/checked")).text);
			return listed.filter(({ Status }) => Status === "passing").length === ids.length;
		});
		await sleep(1_000);

		const beforeMs = threadsMs(site.agent.process.pid);
		for (let round = 0; round < rounds; round++) await Promise.all([update?.(site, ids, round), sleep(1_000)]);
		return (threadsMs(site.agent.process.pid) - beforeMs) / rounds;
	} finally {
		await send(site, "PUT", "agent/service/deregister/checked");
	}
}

export const checkRows: readonly Row[] = Object.entries(measuredKinds).flatMap(([name, kind]) => {
	if (typeof kind === "string") return [];
	const measure = (site: Site) => roundMs(site, kind);
	return [{ name: `check ${name}`, data: kind.data ?? manyChecks, hasPeer: true, excludesStart: true, measure }];
});
