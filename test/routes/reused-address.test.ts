import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { type AddressInfo, connect, createServer as createTcpServer } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { Fence } from "../../edge/haproxy/fence.ts";
import { HaproxyMaster, nodeHaproxyClient, readSessions } from "../../lib/haproxy/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import type { ContainerService } from "../../protocol/catalog/container-instances.ts";
import { useMachines } from "./machines.ts";
import { startApplication, writeCertificate } from "./support.ts";

// The containers run on m1. Visitors who enter at m2 reach them through the mTLS link.
const { m1, m2, network } = useMachines();
const host = `${network}.2`;

const sendCommand = (command: string) =>
	nodeHaproxyClient.ask({ path: join(m1.dir, "run/haproxy.sock") }, command, 10_000);
const oldWorkers = () => new HaproxyMaster(nodeHaproxyClient, join(m1.dir, "run/master.sock")).oldWorkers(10_000);
const stranger = { name: "stranger", project: "", services: [], addresses: [host] };

/** Starts the fence that process 1 would run, and returns a function that reports the containers to it. */
function startFence(log = () => {}) {
	const fence = new Fence({
		...{ clock: nodeClock, isCluster: true, sendCommand, previousWorkers: oldWorkers },
		...{ stopServing: async () => {}, log },
	});
	onTestFinished(() => fence.close());
	return (...callers: (typeof stranger)[]) => fence.containersChanged([...m1.services.values()], callers);
}

function createKeyPair() {
	const { cert, key } = writeCertificate(join(m1.dir, "instance"), ["instance.test"]);
	return { cert, key };
}

/** Starts a container. Its `crash` makes the address drop all packets, by filling the backlog of a frozen process. */
async function startCrashingContainer(name: string) {
	const protocol = name === "https" ? "https" : "http";
	const script = `const respond = (_, response) => response.setHeader("connection", "close").end();
		const server = require("${protocol}").createServer(JSON.parse(process.env.KEY_PAIR), respond);
		server.listen({ host: "${host}", port: 0, backlog: 1 }, () => console.log(String(server.address().port)));`;
	const child = spawn(process.execPath, ["-e", script], { env: { KEY_PAIR: JSON.stringify(createKeyPair()) } });
	onTestFinished(() => void child.kill("SIGKILL"));
	const Port = Number(String(await once(child.stdout, "data")));

	await m1.run(
		name,
		{ Address: host, Port },
		{
			route: `http://${name}.test`,
			route_probe: "false",
			route_protocol: protocol,
			route_sticky: String(name === "sticky"),
		},
	);
	await m1.balancer.until(`http://${name}.test/`, 200);

	const crash = () => {
		child.kill("SIGSTOP");
		for (let count = 0; count < 8; count++) {
			const filler = connect(Port, host).on("error", () => {});
			onTestFinished(() => void filler.destroy());
		}
	};
	const freeAddress = () => child.kill("SIGKILL") && once(child, "exit");
	return { Port, crash, freeAddress };
}

/** Sends a POST, and waits until m1 is connecting to the container. */
async function sendOrder(name: string, entrance = m1, body = "order") {
	const ask = entrance.balancer.ask(`http://${name}.test/`, { method: "POST", body });
	const status = ask.then(
		(response) => response.status,
		() => "closed",
	);
	await expect
		.poll(async () => (await readSessions(sendCommand)).some((each) => each.serverState === "CON"))
		.toBe(true);
	return { status };
}

test.each([
	["its own machine", "local", m1],
	["another machine", "linked", m2],
])(
	"a request from %s that is connecting to a crashed container is retried at another one",
	async (_, name, entrance) => {
		const [report, container] = [startFence(), await startCrashingContainer(name)];
		await entrance.balancer.until(`http://${name}.test/`, 200);
		report();
		container.crash();
		const { status } = await sendOrder(name, entrance);

		const replica = await startApplication(`${network}.3`, "replica");
		onTestFinished(() => replica.close());
		m1.services.delete(name);
		report();
		report(stranger);
		await m1.run(`${name}/replica`, replica, { route: `http://${name}.test` });
		await m1.remove(name);
		expect([await status, replica.posts]).toEqual([200, ["order"]]);
	},
);

test.each([
	["a request in a previous worker", "previous", m1, "order"],
	["an attempt of four seconds with TLS", "https", m1, "order"],
	["an attempt of four seconds on a sticky route", "sticky", m1, "order"],
	["an upload from another machine", "upload", m2, "x".repeat(100_000)],
])("%s, which would try again, does not reach the next owner of the address", async (_, name, entrance, body) => {
	const log = vi.fn();
	const [report, container] = [startFence(log), await startCrashingContainer(name)];
	await entrance.balancer.until(`http://${name}.test/`, 200);
	report();
	container.crash();
	const { status } = await sendOrder(name, entrance, body);

	if (name === "previous") {
		const reloads = await m1.balancer.reloads();
		const labels = { route: "http://packed.test", route_compress: "true" };
		await m1.run("packed", { Address: `${network}.3`, Port: 1 }, labels);
		await expect.poll(() => m1.balancer.reloads()).toBeGreaterThan(reloads);
	}

	m1.services.delete(name);
	report();
	// This test could take the address much sooner than Docker starts a container, so it lets the fence finish.
	await expect.poll(() => log).toHaveBeenCalled();
	await m1.remove(name);

	const arrivals: unknown[] = [];
	const nextOwner = createServer(({ method }, response) => response.end(String(arrivals.push(method))));
	onTestFinished(() => void nextOwner.close());
	await container.freeAddress();
	await once(nextOwner.listen(container.Port, host), "listening");

	expect([await status, arrivals]).toEqual([expect.toBeOneOf(["closed", 502]), []]);
});

test("an instance whose TLS handshake takes longer than a second is still served", async () => {
	const device = createHttpsServer(createKeyPair(), (_, response) => response.setHeader("connection", "close").end());
	const slow = createTcpServer({ pauseOnConnect: true }, (socket) => {
		socket.on("error", () => socket.destroy());
		setTimeout(() => device.emit("connection", socket), 1_500);
	});
	onTestFinished(() => void slow.close());
	await once(slow.listen(0, host), "listening");

	const labels = { route: "http://device.test", route_protocol: "https", route_probe: "false", route_hold: "1s" };
	await m1.run("device", { Address: host, Port: (slow.address() as AddressInfo).port }, labels);
	expect((await m1.balancer.until(labels.route, 200)).status).toBe(200);
	await m1.remove("device");
});

test("a request that is connecting to a container that stops in an orderly way is retried at its successor", async () => {
	const [report, container] = [startFence(), await startCrashingContainer("shop")];
	container.crash();
	const { status } = await sendOrder("shop");
	m1.services.set("shop", { ...(m1.services.get("shop") as ContainerService), status: "maintenance" });
	report();
	await m1.remove("shop");
	report();
	await container.freeAddress();

	const successor = await startApplication(host, "successor");
	onTestFinished(() => successor.close());
	await m1.run("shop/successor", successor, { route: "http://shop.test" });
	report();
	expect([await status, successor.posts]).toEqual([200, ["order"]]);
});

test("a request that has reached a container is finished, whatever happens to its address", async () => {
	const report = startFence();
	const slow = createServer(({ url }, response) => url === "/" && response.end());
	onTestFinished(() => void slow.close());
	await once(slow.listen(0, host), "listening");
	await m1.run("slow", { Address: host, Port: (slow.address() as AddressInfo).port }, { route: "http://slow.test" });
	await m1.balancer.until("http://slow.test/", 200);

	const arrival = new Promise<ServerResponse>((resolve) =>
		slow.on("request", ({ url }, response) => url === "/slow" && resolve(response)),
	);
	report();
	const reply = m1.balancer.ask("http://slow.test/slow");
	const response = await arrival;
	m1.services.delete("slow");
	report(stranger);
	await m1.remove("slow");
	await m1.balancer.report("http://slow.test", "slow", ({ Instances }) => Instances.length === 0);

	response.end("finished");
	expect((await reply).text).toBe("finished");
});
