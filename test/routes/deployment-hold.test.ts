import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { deploymentKey } from "../../protocol/catalog/deployments.ts";
import { countersCommand, parseCounters } from "../../template/haproxy/index.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

const tcpPort = 15_433;
const heldMax = 5_000;

describe.each(routeHaproxies())("HAProxy %s", (program) => {
	const site = useSite(`-program=${program}`, `-tcp-ports=${tcpPort}`);
	const ask = (command: string) =>
		nodeHaproxyClient.ask({ path: join(site.dir, "data/run/haproxy.sock") }, command, 10_000);
	const isHolding = async () => (await ask(`show map ${site.dir}/data/run/routes.map`)).includes("hold://");

	/** Counts the requests that wait before the retries of the usual hold, which would run out. */
	async function countHeld(): Promise<number> {
		const rows = parseCounters(await ask(countersCommand)).filter(({ backend }) => backend.startsWith("route_"));
		return rows.reduce((sum, { server, open }) => sum + (server === undefined ? open : -open), 0);
	}

	/** Removes a route's only instance during a deployment. Returns a function that ends the deployment. */
	async function stopDuringDeployment(name: string, labels: { route: string; [option: string]: string }) {
		const { client } = site.agent;
		await register(client, `${name}/${name}`, site.shop, labels);
		const isLoaded = async () => (await client.consumers.traffic({ Services: [name] })).Balancers[0]?.Routes[0];
		await expect.poll(isLoaded).toMatchObject({ Instances: [{ InRotation: true }], IsHeld: false });

		const session = await client.session.create({ LockDelay: "1ms" });
		const Gates = { Routes: [labels.route] };
		const progress = { Author: "test", Since: new Date(0).toISOString(), Pending: {}, Gates };
		await client.kv.put(deploymentKey(name, "lock"), JSON.stringify(progress), { acquire: session });
		await client.agent.deregisterService(name);

		onTestFinished(async () => void (await client.session.destroy(session)));
		return () => client.session.destroy(session);
	}

	function sendRaw(port: number, host: string) {
		const socket = connect(port, site.host);
		socket.write(`GET / HTTP/1.1\r\nhost: ${host}\r\nconnection: close\r\n\r\n`);
		onTestFinished(() => void socket.destroy());
		return socket;
	}

	test("a request waits until the deployment has started an instance, even if a reload is due", async () => {
		const labels = { route: "http://waits.test" };
		await stopDuringDeployment("waits", labels);
		await expect.poll(isHolding).toBe(true);

		const reply = site.balancer.ask(labels.route);
		await expect.poll(countHeld).toBe(1);
		const readProblems = async () =>
			(await site.agent.client.status.verdict()).Problems.filter(({ Subject }) => Subject.Kind === "route");
		await expect.poll(readProblems).toMatchObject([{ Code: "route-updating", Severity: "warning" }]);

		await register(site.agent.client, "other/other", site.shop, { route: "http://other.test", route_compress: "true" });
		await register(site.agent.client, "waits/waits", site.shop, labels);
		expect((await reply).echo?.instance).toBe("shop");
		await site.balancer.until("http://other.test", "shop");
	});

	test("a request is sent to its own address again if the new instance requires other access rules", async () => {
		const labels = { route: "http://rules.test/shop", route_strip: "/shop" };
		await stopDuringDeployment("rules", labels);
		await expect.poll(isHolding).toBe(true);

		const reply = site.balancer.ask(`${labels.route}/cart?item=1`);
		await expect.poll(countHeld).toBe(1);
		await register(site.agent.client, "rules/rules", site.shop, { ...labels, route_allow: "127.0.0.0/8" });

		const { status, headers } = await reply;
		expect(status).toBe(307);
		expect(headers.location).toMatch(/^\/\/rules\.test(:\d+)?\/shop\/cart\?item=1$/);
		await site.balancer.until(`${labels.route}/cart`, "shop");
	});

	test("a request does not pass an allow list that the deployment adds for its path", async () => {
		const labels = { route: "http://paths.test" };
		await stopDuringDeployment("paths", labels);
		await expect.poll(isHolding).toBe(true);

		const reply = site.balancer.ask(`${labels.route}/admin/users`);
		await expect.poll(countHeld).toBe(1);
		const admin = { route_2: `${labels.route}/admin`, route_2_allow: "192.0.2.0/24" };
		await register(site.agent.client, "paths/paths", site.shop, { ...labels, ...admin });

		expect((await reply).status).toBe(307);
		await site.balancer.until(`${labels.route}/admin/users`, 403);
	});

	test("a TCP connection waits too", async () => {
		const labels = { route: `tcp://:${tcpPort}` };
		await stopDuringDeployment("tcp", labels);
		await expect.poll(isHolding).toBe(true);

		const response = text(sendRaw(tcpPort, "tcp.test"));
		await expect.poll(countHeld).toBe(1);

		await register(site.agent.client, "tcp/tcp", site.shop, labels);
		expect(await response).toContain("200 OK");
	});

	test("the balancer reports an upload's progress until its response begins, also after a reload", async () => {
		const { client } = site.agent;
		const server = createServer((request, response) => request.resume().on("end", () => response.write("open")));
		await once(server.listen(0, site.host), "listening");
		onTestFinished(() => server.close().closeAllConnections());

		const address = { Address: site.host, Port: (server.address() as AddressInfo).port };
		await register(client, "upload/upload", address, { route: "http://upload.test" });
		const read = async () =>
			(await client.consumers.traffic({ Services: ["upload"], Uploads: true })).Balancers[0]?.Routes[0]?.Instances?.[0];
		const readBytes = async () => (await read())?.UploadedBytes;
		await expect.poll(read).toMatchObject({ InRotation: true, UploadedBytes: 0 });
		await expect.poll(() => ask(`show map ${site.dir}/data/run/routes.map`)).toContain("upload.test");

		const socket = connect(site.balancer.httpPort, site.host);
		onTestFinished(() => void socket.destroy());
		socket.write("PUT / HTTP/1.1\r\nhost: upload.test\r\nexpect: 100-continue\r\ncontent-length: 300000\r\n\r\n");
		expect(String(await once(socket, "data"))).toContain("100 Continue");
		socket.write(Buffer.alloc(100_000));
		await expect.poll(readBytes).toBeGreaterThanOrEqual(100_000);

		await register(client, "reload/reload", site.shop, { route: "http://reload.test", route_timeout: "77s" });
		await site.balancer.until("http://reload.test", "shop");
		socket.write(Buffer.alloc(100_000));
		await expect.poll(readBytes).toBeGreaterThanOrEqual(200_000);

		socket.write(Buffer.alloc(100_000));
		await expect.poll(read).toMatchObject({ UploadedBytes: 0, Counts: { Open: 1 } });
	});

	test("an explicit hold time is an upper limit", async () => {
		await stopDuringDeployment("short", { route: "http://short.test", route_hold: "1s" });
		await expect.poll(async () => (await site.balancer.ask("http://short.test")).status).toBe(503);
	});

	// The limit is the same line for every version, and filling it is slow.
	if (program !== routeHaproxies().at(-1)) return;

	test("a full hold rejects the next request, leaves other routes alone, and ends with the deployment", async () => {
		await register(site.agent.client, "next/next", site.shop, { route: "http://next.test" });
		const endDeployment = await stopDuringDeployment("full", { route: "http://full.test" });
		await expect.poll(isHolding).toBe(true);

		for (let count = 500; count <= heldMax; count += 500) {
			for (let at = 0; at < 500; at++) sendRaw(site.balancer.httpPort, "full.test");
			await expect.poll(countHeld).toBe(count);
		}
		expect((await site.balancer.ask("http://full.test")).status).toBe(503);
		await site.balancer.until("http://next.test", "shop");

		await endDeployment();
		await expect.poll(isHolding).toBe(false);
	});
});
