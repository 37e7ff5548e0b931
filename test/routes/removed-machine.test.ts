import { once } from "node:events";
import { request } from "node:http";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { HaproxyMaster, nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { whileRunning } from "../support/programs.ts";
import { type LinkedMachine, useMachines } from "./machines.ts";
import { startApplication } from "./support.ts";

const { m1, m2, network, agent } = useMachines();
const host = `${network}.2`;

/** Returns whether the other end still echoes. */
function echoes(socket: Socket): Promise<boolean> {
	if (socket.destroyed) return Promise.resolve(false);
	return new Promise((resolve) => {
		socket.once("data", () => resolve(true)).once("close", () => resolve(false));
		socket.write("hello");
	});
}

const connectTcp = ({ balancer, node }: LinkedMachine) =>
	whileRunning([balancer], "a connection", async () => {
		const socket = connect({ host: node.Address, port: 7000 }).on("error", () => {});
		return (await echoes(socket)) && socket;
	});

async function openWebSocket({ balancer }: LinkedMachine, site: string): Promise<Socket> {
	const key = "dGhlIHNhbXBsZSBub25jZQ==";
	const headers = { host: site, connection: "upgrade", upgrade: "websocket", "sec-websocket-key": key };
	const [, socket] = await once(request({ host: balancer.host, port: balancer.httpPort, headers }).end(), "upgrade");
	return socket.on("error", () => {});
}

test("a machine keeps its connections while it is only absent, and loses them all when it is removed", async () => {
	const echo = createServer((socket) => socket.on("error", () => {}).pipe(socket));
	await once(echo.listen(0, host), "listening");
	const [near, far] = [await startApplication(host, "near"), await startApplication(host, "far")];
	onTestFinished(() => {
		for (const server of [echo, near.server, far.server]) server.close();
	});

	await m1.run("echo", { Address: host, Port: (echo.address() as AddressInfo).port }, { route: "tcp://:7000" });
	await m1.run("near", near, { route: "http://near.test" });
	await m2.run("far", far, { route: "http://far.test" });

	const [crossing, local] = [[] as Socket[], [] as Socket[]];
	onTestFinished(() => {
		for (const socket of [...crossing, ...local]) socket.destroy();
	});
	const openAll = async () => {
		for (const { balancer } of [m1, m2])
			for (const name of ["near", "far"]) await balancer.until(`http://${name}.test/`, name);
		crossing.push(await connectTcp(m2), await openWebSocket(m2, "near.test"), await openWebSocket(m1, "far.test"));
		local.push(await connectTcp(m1), await openWebSocket(m1, "near.test"));
	};
	const states = (sockets: readonly Socket[]) => Promise.all(sockets.map(echoes));

	await openAll();
	const reloads = await m1.balancer.reloads();
	await m1.run("packed", near, { route: "http://packed.test", route_compress: "true" });
	await expect.poll(() => m1.balancer.reloads()).toBeGreaterThan(reloads);
	await openAll();

	// An agent that restarts or is upgraded leaves the catalog for a moment.
	const { client } = agent();
	await client.catalog.deregister({ Node: "m2" });
	await m1.balancer.report("http://far.test", "far", ({ Instances }) => Instances.length === 0);
	expect(await states(crossing)).toEqual(Array(6).fill(true));

	await client.kv.delete(routeKeys.links + m2.node.Node);
	await expect.poll(() => states(crossing)).toEqual(Array(6).fill(false));
	expect(await states(local)).toEqual(Array(4).fill(true));

	// The previous workers would otherwise accept one more request on each idle connection of the link.
	const readMaps = async () => {
		const workers = await new HaproxyMaster(nodeHaproxyClient, join(m1.dir, "run/master.sock")).oldWorkers(1_000);
		return (await Promise.all(workers.map((send) => send(`show map ${join(m1.dir, "run/routes.map")}`)))).join();
	};
	await expect.poll(readMaps).toSatisfy((maps: string) => maps.includes("near.test") && !maps.includes("peer://"));
});
