import { afterAll, beforeAll, beforeEach, expect, it, onTestFailed } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// These tests change the firewall of the private engine's network namespace, through disco's container.

const machine = edgeMachine();
const { docker } = machine;
const nft = (command: string) => docker("exec", "disco", "nft", command);
const inspect = (name: string, field: string) =>
	docker("inspect", "-f", `{{${field}}}`, name).then((text) => text.trim());
const addressOf = (name: string) => inspect(name, ".NetworkSettings.Networks.bridge.IPAddress");
const readStatus = async () => (await outcome("docker", ["exec", "disco", "disco", "status"])).stdout;
const readServers = () => docker("exec", "disco", "sh", "-c", `echo "show servers state" | socat - ${socket}`);
const socket = "/data/balancer/run/haproxy.sock";

/** Returns the name of the container that responds, or an empty string. */
const visit = async (url = "http://127.0.0.1/") =>
	(await outcome("curl", ["-sf", "-m", "2", "--noproxy", "*", "-H", "Host: shop.test", url])).stdout.trim();
const untilServed = () => eventually("the shop responds", async () => (await visit()) === "shop", 60_000);

function create(name: string, ...options: readonly string[]) {
	const script = `echo ${name} >/tmp/index.html; exec httpd -f -h /tmp -p 5000`;
	return docker("create", `--name=leases-${name}`, ...options, "busybox:static", "sh", "-c", script);
}

beforeAll(async () => {
	await machine.start();
	await create("shop", "-e", "SERVICE_5000_ROUTE=http://shop.test");
	await create("other");
	await docker("start", "leases-shop");
	await untilServed();

	// HAProxy serves a moment before the balancer's report reaches the agent.
	const readRoutes = () => outcome("docker", ["exec", "disco", "disco", "routes"]);
	await eventually("the route is reported", async () => {
		const { exitCode, stdout } = await readRoutes();
		return exitCode === 0 && stdout.includes("shop.test");
	});
}, 120_000);
beforeEach(() => onTestFailed(async () => console.error(await machine.logs())));
afterAll(() => machine.remove("leases-shop", "leases-other"));

it("HAProxy has the lease, and users see the real address", async () => {
	expect(await readServers()).toMatch(/ 24[4-7]\.\d+\.\d+\.\d+ /);
	expect(await machine.disco("routes", "-format=json")).toContain(`${await addressOf("leases-shop")}:5000`);
});

it("a deleted table comes back", async () => {
	await nft("delete table ip disco");
	await untilServed();
	expect(await nft("list map ip disco addresses")).toContain(await addressOf("leases-shop"));
});

it("the real address is used while a firewall blocks leases", async () => {
	await nft(
		'add table ip strict; add chain ip strict out { type filter hook output priority 0; }; add rule ip strict out oifname "veth*" drop',
	);
	try {
		await eventually("the status warns", async () => (await readStatus()).includes("LEASES_UNAVAILABLE"));
		await untilServed();
	} finally {
		await nft("delete table ip strict");
	}

	await eventually("HAProxy has the lease again", async () => / 24[4-7]\.\d+\.\d+\.\d+ /.test(await readServers()));
	await untilServed();
});

it("no request reaches the next owner of the address while the registrator is frozen", async () => {
	const [address, pid] = [await addressOf("leases-shop"), await inspect("disco", ".State.Pid")];
	await succeed("kill", ["-STOP", pid]);
	try {
		await docker("kill", "leases-shop");
		await docker("start", "leases-other", "leases-shop");
		await eventually(
			"the other container has the address",
			async () => (await visit(`http://${address}:5000/`)) === "other",
		);
		expect(await visit()).toBe("");
	} finally {
		await succeed("kill", ["-CONT", pid]);
	}
	await untilServed();
});
