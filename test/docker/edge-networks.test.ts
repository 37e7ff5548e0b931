import { afterEach, expect, it } from "vitest";
import { eventually, outcome, succeed } from "../support/programs.ts";
import { edgeMachine } from "./edge-machine.ts";

// Tests how balancers reach containers in networks other than the default bridge.

const machine = edgeMachine();
const socket = `${process.env["DOCKER_HOST"]?.replace("unix://", "")}:/var/run/docker.sock`;
const start = (...words: string[]) =>
	machine.docker(
		"run",
		"-d",
		"--name",
		"disco",
		"-p",
		"80:80",
		"-p",
		"443:443",
		"-v",
		"disco:/data",
		"-v",
		socket,
		...words,
	);
const networks = ["0-disco", "a_default", "own"];

afterEach(async ({ task }) => {
	if (task.result?.state === "fail") console.error(await machine.logs());
	await machine.remove("edge-shop", "edge-open", "edge-named");
	await outcome("docker", ["network", "rm", ...networks]);
}, 60_000);

it("disco-edge joins the networks of routed containers, keeps its default route, and leaves only those", async () => {
	for (const network of networks) await machine.docker("network", "create", network);
	await start("--network", "0-disco", "-e", "DISCO_JOIN_NETWORKS=true", "disco-edge");
	await machine.docker("network", "connect", "own", "disco");
	const defaultRoute = () =>
		machine.docker("run", "--rm", "--network=container:disco", "busybox:static", "sh", "-c", "ip route | grep default");
	const joined = async () => {
		const json = await machine.docker("inspect", "-f", "{{json .NetworkSettings.Networks}}", "disco");
		return Object.keys(JSON.parse(json) as object).join();
	};
	const before = await defaultRoute();
	const shop = await machine.run("edge-shop", "--network", "a_default", "-e", "SERVICE_ROUTE=shop.test");
	await machine.answers("shop.test", shop);
	expect(await defaultRoute()).toBe(before);

	await machine.docker("kill", "edge-shop");
	await eventually("it has left the network", async () => (await joined()) === "0-disco,own");
	await machine.docker("start", "edge-shop");
	await machine.answers("shop.test", shop);
	await machine.docker("stop", "disco");
	expect(await joined()).toBe("0-disco,own");
}, 300_000);

it("disco-edge reaches a container of a macvlan network through its bridge network", async () => {
	await machine.docker(
		"network",
		"create",
		"--driver=macvlan",
		"--opt=parent=v0",
		"--subnet=192.0.2.0/24",
		"a_default",
	);
	await machine.docker("network", "create", "own");
	await machine.start();

	const shop = await machine.run("edge-shop", "--network", "a_default", "-e", "SERVICE_ROUTE=shop.test");
	await machine.docker("network", "connect", "own", "edge-shop");

	await machine.answers("shop.test", shop);
}, 300_000);

it("disco-all serves routes next to names, and a routed container only by its route", async () => {
	await start("disco-all");
	const get = (host: string, ...options: string[]) =>
		succeed("curl", ["-sS", "-H", `Host: ${host}`, ...options, "http://127.0.0.1/"]);
	const named = await machine.run("edge-named", "-e", "SERVICE_5000_NAME=named");
	await machine.run(
		"edge-shop",
		"-e",
		"SERVICE_NAME=shop",
		"-e",
		"SERVICE_ROUTE=http://shop.test",
		"-e",
		"SERVICE_ROUTE_ALLOW=192.0.2.1,127.0.0.1",
	);

	const open = await machine.run("edge-open", "-e", "SERVICE_ROUTE=secure.test,http://plain.test");
	await machine.answers("secure.test", open);
	await eventually("the plain route answers", async () => (await get("plain.test")).includes(open));
	expect(await get("named.localhost")).toContain(named);
	expect(await get("shop.test", "-H", "X-Forwarded-For: 192.0.2.1")).toContain("403");
	expect(await get("shop.localhost")).toContain("No route");
}, 300_000);
