import { Resolver } from "node:dns/promises";
import { once } from "node:events";
import { createServer, get } from "node:http";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed, onTestFinished } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";
import { type SocketProxy, startSocketProxy } from "./socket-proxy.ts";

// Tests the beginning of docs/start/domains.md, and restarts. edge-updates.test.ts and edge-cluster.test.ts test the
// rest in the release suite.

const machine = edgeMachine();
let proxy: SocketProxy;
let shop = "";
beforeAll(async () => {
	proxy = await startSocketProxy();
	await machine.start([], ["-e", `DOCKER_HOST=${proxy.address}`]);
	// Both listen on the same port, so that each would serve the other's requests.
	await machine.run("edge-admin", "-e", "PORT=5001", "-e", "SERVICE_5001_NAME=named", "--expose=5001");
	const routes = "SERVICE_5001_ROUTE=shop.test,http://plain.test";
	shop = await machine.run("edge-shop", "-e", "PORT=5001", "-e", routes);
}, 120_000);
beforeEach(() => onTestFailed(async () => console.error(await machine.logs())));
afterAll(async () => {
	await machine.remove("edge-shop", "edge-admin");
	proxy.close();
});

/** Sends one request to the shop. Returns the name of the container that responds, or else the status or the error. */
async function visit(): Promise<string> {
	try {
		const [response] = await once(
			get("http://127.0.0.1/", { headers: { host: "plain.test" }, agent: false }),
			"response",
		);
		const text = Buffer.concat(await response.toArray()).toString();
		return response.statusCode === 200 ? JSON.parse(text).instance : String(response.statusCode);
	} catch (error) {
		return String(error);
	}
}

/** Runs the command of the image's HEALTHCHECK, so that no test waits for its interval. */
async function health(): Promise<string> {
	const [, ...words] = JSON.parse(await machine.docker("inspect", "-f", "{{json .Config.Healthcheck.Test}}", "disco"));
	const { exitCode, stdout } = await outcome("docker", ["exec", "disco", ...words]);
	return `${exitCode} ${stdout.trim()}`;
}

async function pidOf(pattern: RegExp): Promise<number> {
	const lines = (await machine.docker("top", "disco", "-eo", "pid,args")).split("\n");
	const pid = Number.parseInt(lines.find((line) => pattern.test(line)) ?? "", 10);
	expect(pid).toBeGreaterThan(1);
	return pid;
}

/** Starts the two stopped containers in the order that gives each the address of the other. */
async function swap(): Promise<void> {
	const addressOf = (name: string) =>
		machine.docker("inspect", "-f", "{{.NetworkSettings.Networks.bridge.IPAddress}}", name);
	const [ofShop, ofAdmin] = await Promise.all([addressOf("edge-shop"), addressOf("edge-admin")]);
	await machine.docker("kill", "edge-shop", "edge-admin");
	const isShopFirst = ofAdmin.localeCompare(ofShop, "en", { numeric: true }) < 0;
	for (const name of isShopFirst ? ["edge-shop", "edge-admin"] : ["edge-admin", "edge-shop"])
		await machine.docker("start", name);
	expect(await addressOf("edge-admin")).toBe(ofShop);
	await eventually("the other container listens", async () => (await fetch(`http://${ofShop.trim()}:5001/`)).ok);
}

const agentProcess = /disco\.js cluster/;

it("disco-edge serves a route with HTTPS, and exposes nothing else", async () => {
	await machine.answers("shop.test", shop);
	expect(await machine.get("shop.test", await machine.authority())).toContain(shop);
	await eventually("disco routes shows it", async () => (await machine.disco("routes")).includes("shop.test"));

	const status = (url: string, ...options: string[]) =>
		succeed("curl", ["-s", "-o", "/dev/null", "-w", "%{http_code}", ...options, url]);
	expect(await status("http://127.0.0.1/", "-H", "Host: shop.test")).toBe("308");
	expect(await status("http://127.0.0.1/", "-H", "Host: named.localhost")).toBe("404");
	expect(await status("http://127.0.0.1:8500/v1/kv/disco/routes/users/staff", "-X", "PUT")).toBe("403");
	const sockets = (await succeed("ss", ["-Hlntu"])).split("\n").flatMap((line) => line.split(/\s+/)[4] ?? []);
	expect(sockets.filter((address) => !/^127\.|:(80|443)$/.test(address))).toEqual([]);
	expect(await machine.logs()).not.toContain("DeprecationWarning");
}, 180_000);

it("starts each of its programs from V8's code cache", async () => {
	const lines = (await machine.docker("top", "disco", "-eo", "pid,args")).split("\n");
	const commands = lines.flatMap((line) => {
		const [, flags, program] = /node (--.*) (\/opt\/disco\/\S+\.js)/.exec(line) ?? [];
		return flags === undefined ? [] : [{ flags: flags.split(" "), program }];
	});
	expect(commands).toHaveLength(3);

	for (const { flags, program } of commands) {
		const script = `require("${program}").run((_, part) => process.exit(part.cachedDataRejected === false ? 0 : 1))`;
		const { exitCode } = await outcome("docker", ["exec", "-u", "disco", "disco", "node", ...flags, "-e", script]);
		expect(exitCode, program).toBe(0);
	}
});

it("follows containers that exchange their addresses while the agent hangs, and is unhealthy meanwhile", async () => {
	const agent = await pidOf(agentProcess);
	process.kill(agent, "SIGSTOP");

	try {
		const checked = health();
		await swap();
		expect([await visit(), await checked]).toEqual([shop, "1 the agent is not responding at 127.0.0.1:8500"]);
	} finally {
		process.kill(agent, "SIGKILL");
	}

	const dns = new Resolver();
	dns.setServers(["127.0.0.1:8600"]);
	const address = await machine.docker("inspect", "-f", "{{.NetworkSettings.Networks.bridge.IPAddress}}", "edge-admin");

	await eventually("the restarted agent has the new address", async () => {
		expect(await visit()).toBe(shop);
		return String(await dns.resolve4("named.service.consul")) === address.trim();
	});
}, 180_000);

it("continues while Docker is away, and after a reboot holds requests until Docker has confirmed the addresses", async () => {
	proxy.close();
	await eventually("it is healthy", async () => (await health()) === "0 ok");
	expect(await visit()).toBe(shop);

	await machine.docker("kill", "disco");
	await swap();
	await machine.docker("start", "disco");
	await eventually("it is healthy again", async () => (await health()) === "0 ok", 60_000);
	const checks = ["watch", "-type=checks", "-state=critical"];
	const countUnconfirmed = async () => (await machine.disco(...checks)).match(/_unconfirmed:/g)?.length;
	await eventually("the agent stops waiting for a confirmation", async () => (await countUnconfirmed()) === 2);
	const held = visit();
	await proxy.open();
	expect(await held).toBe(shop);
	await eventually("the agent uses both", async () => !(await machine.disco(...checks)).includes("_unconfirmed:"));
}, 180_000);

it("is unhealthy while another program has port 80", async () => {
	const other = createServer((_, response) => response.end());
	onTestFinished(() => void other.close());
	process.kill(await pidOf(/haproxy.* -W /), "SIGKILL");
	await eventually("the port is free", async () => {
		await once(other.listen(80, "0.0.0.0"), "listening");
		return true;
	});
	expect(await health()).toMatch(/^1 .*HAProxy is not listening/s);
	other.close();
	await eventually("the shop is back", async () => (await visit()) === shop, 60_000);
}, 180_000);

it("leaves ports 80 and 443 to the machine's own web server until they are named", async () => {
	await machine.remove("edge-shop");
	const other = createServer((_, response) => response.writeHead(204).end());
	const startOther = () => once(other.listen(80, "0.0.0.0"), "listening");
	onTestFinished(() => void other.close());

	await machine.start();
	await eventually("HAProxy runs", async () => (await machine.logs()).includes("serving no sites yet"), 60_000);
	await eventually("it is healthy", async () => (await health()) === "0 ok");
	expect(await succeed("ss", ["-Hlntu"])).not.toMatch(/:(80|443)\s/);
	await startOther();

	shop = await machine.run("edge-shop", "-e", "SERVICE_5000_ROUTE=shop.test,http://plain.test");
	const readStatus = async () => (await outcome("docker", ["exec", "disco", "disco", "status"])).stdout;
	const isLeft = async () => /is left to it.*DISCO_HTTP_PORT/s.test(await readStatus());
	await eventually("the status names the variable", isLeft);
	expect(await visit()).toBe("204");

	other.close();
	await machine.docker("restart", "disco");
	await eventually("disco remembers the other server", isLeft, 60_000);
	expect(await succeed("ss", ["-Hlntu"])).not.toMatch(/:(80|443)\s/);

	await machine.docker("rm", "-f", "disco");
	await machine.start([], [...machine.socketOptions, "-e", "DISCO_HTTP_PORT=80", "-e", "DISCO_HTTPS_PORT=443"]);
	await machine.answers("shop.test", shop);
	expect(await machine.logs()).toContain("disco-edge: serving HTTP on port 80, HTTPS on 443");
}, 180_000);

it("opens ports 80 and 443 although internal names have asked for them first", async () => {
	await machine.remove("edge-shop");
	await machine.start();
	onTestFinished(async () => void (await machine.docker("rm", "-f", "edge-vault")));
	const labels = ["project=own", "service=vault"].flatMap((label) => ["-l", `com.docker.compose.${label}`]);
	const routes = "SERVICE_5000_ROUTE=tcp://vault.internal:443,tcp://vault.internal:80";
	await machine.run("edge-vault", ...labels, "-e", routes);
	await eventually("the internal name's port", async () => /:443\s/.test(await succeed("ss", ["-Hlnt"])), 60_000);

	shop = await machine.run("edge-shop", "-e", "SERVICE_5000_ROUTE=shop.test,http://plain.test");
	await machine.answers("shop.test", shop);
	expect(await visit()).toBe(shop);
}, 180_000);
