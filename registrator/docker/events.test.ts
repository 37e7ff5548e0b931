import { expect, test } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { balancerLabel } from "./docker.ts";
import { connectDocker, parseEvent, parseListing, permissionAdvice } from "./events.ts";

const die = {
	status: "die",
	Type: "container",
	Action: "die",
	Actor: { ID: "abc", Attributes: { exitCode: "137", image: "x", name: "web" } },
	time: 1795269600,
	timeNano: 1795269600123456800,
};

test("reads a die event of engine 20.10", () => {
	const event = parseEvent(JSON.stringify(die));
	expect(event).toMatchObject({ kind: "die", containerId: "abc", containerName: "web", exitCode: 137 });
	expect(event?.timeMs).toBeCloseTo(1795269600123.456, 2);
});

test.each([
	[
		{ ...die, Action: "kill", Actor: { ID: "abc", Attributes: { signal: "15" } } },
		{ kind: "kill", signal: 15 },
	],
	[
		{ ...die, Action: "health_status: healthy" },
		{ kind: "health", containerId: "abc" },
	],
	[
		{
			...die,
			Action: "create",
			Actor: { ID: "abc", Attributes: { name: "0123456789ab_a-web-1", "com.docker.compose.project": "a" } },
		},
		{ kind: "replace", containerId: "0123456789ab" },
	],
	[
		{ Type: "network", Action: "connect", Actor: { ID: "bridge", Attributes: { container: "abc" } } },
		{ kind: "attach", containerId: "abc" },
	],
])("%j", (event, expected) => {
	expect(parseEvent(JSON.stringify(event))).toMatchObject(expected);
});

test.each([
	["", undefined],
	[JSON.stringify({ ...die, Action: "exec_die" }), undefined],
	[JSON.stringify({ Action: "start" }), undefined],
])("ignores %s", (line, expected) => {
	expect(parseEvent(line)).toBe(expected);
});

test("names a missing socket and says what to do", async () => {
	const docker = await connectDocker(
		{
			kind: "socket",
			path: "/nowhere/docker.sock",
			text: "unix:///nowhere/docker.sock",
		},
		{ logger: silentLogger },
	);
	await expect(docker.ping()).rejects.toMatchObject({
		code: "DOCKER_UNREACHABLE",
		message:
			"cannot reach Docker at unix:///nowhere/docker.sock: no such socket; start Docker, mount the socket there, or set DOCKER_HOST",
	});
});

test("reads Podman's event for a removed container", () => {
	expect(parseEvent('{"Action":"remove","Actor":{"ID":"a"}}')).toMatchObject({ kind: "destroy", containerId: "a" });
});

test.each([
	["Podman's in the host's network", { NetworkSettings: { Networks: null }, HostConfig: null }, ["host"]],
	["Podman's in its own network", { NetworkSettings: { Networks: { podman: {} } }, HostConfig: null }, ["podman"]],
	["Docker's without a network", { NetworkSettings: { Networks: {} }, HostConfig: { NetworkMode: "bridge" } }, []],
])("lists the networks of a balancer: %s", (_, fields, networks) => {
	const listed = { Id: "a", Labels: { [balancerLabel]: "true" }, ...fields };
	expect(parseListing(listed as never).balancerNetworks).toEqual(networks);
});

test("does not tell root to run as root when the socket is refused", () => {
	expect(permissionAdvice(0)).toContain("--security-opt label=disable");
	expect(permissionAdvice(1000)).toContain("docker group");
});
