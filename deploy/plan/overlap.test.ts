import { expect, it } from "vitest";
import type { Container } from "./container.ts";
import type { Versions } from "./mounts.ts";
import { overlapObstacle, sharedNetworkObstacle } from "./overlap.ts";
import type { Project, Service } from "./project.ts";

function obstacle(definition: object, { order = "", hasRoute = true, containers = [] as Container[] } = {}) {
	const service = { definition, order: order || undefined };
	return overlapObstacle({ service, containers } as unknown as Versions, hasRoute, containers);
}

const data = { volumes: [{ type: "volume", source: "data", target: "/data" }] };
const tcpName = { SERVICE_ROUTE: "tcp://db" };
const fixedPort = { ports: [{ published: "80" }] };

it.each([
	[{ ports: [{}, { published: "8080" }] }, "fixed port"],
	[{ container_name: "db" }, "container_name"],
	[{ network_mode: "host" }, "host's network"],
	[{ network_mode: "service:vpn" }, "another container"],
	[{ networks: { front: null, back: { ipv4_address: "10.0.0.2" } } }, "fixed address"],
	[{ networks: { back: { ipv6_address: "fd00::2" } } }, "fixed address"],
	[{ networks: { back: { mac_address: "02:00:00:00:00:01" } } }, "fixed address"],
	[{ mac_address: "02:00:00:00:00:01" }, "fixed address"],
	[{ volumes: [{ type: "volume", target: "/data" }] }, "anonymous volume /data"],
	[{ pre_start: [{}] }, "pre_start"],
	[{ labels: { team: "shop", SERVICE_ID: "db" } }, "SERVICE_ID"],
	[{ environment: { service_80_id: "db" } }, "SERVICE_ID"],
	[{ labels: tcpName }, "TCP name"],
	[{ labels: { ...tcpName, SERVICE_ROUTE_BALANCE: "false", DEBUG: "true" } }, "TCP name"],
	[{ labels: { ...tcpName, SERVICE_ROUTE_BALANCE: "10" } }, "TCP name"],
	[{ labels: { ...tcpName, SERVICE_ROUTE_BALANCE: "01" } }, "TCP name"],
	[{ labels: { ...tcpName, MY_SERVICE_ROUTE_BALANCE: "on", SERVICE_ROUTE_BALANCE_2: "on" } }, "TCP name"],
])("two versions with %j never overlap, even with start-first", (definition, reason) => {
	expect(obstacle(definition)).toContain(reason);
	expect(obstacle(definition, { order: "start-first" })).toContain(reason);
});

it.each([
	{},
	{ ports: [{}, { published: "" }, { published: "0" }] },
	{ network_mode: "bridge", networks: { front: null, back: {} } },
	{ volumes: [{ ...data.volumes[0], read_only: true }] },
	{ labels: { MY_SERVICE_ID: "a", SERVICE_IDLE: "b", SERVICE_DB_ID: "c" } },
	{ labels: { SERVICE_ROUTE: "tcp://:5432", DATABASE: "tcp://db" } },
	...["true", "1", "ON", "yes"].map((value) => ({ labels: { ...tcpName, SERVICE_ROUTE_BALANCE: value } })),
])("two versions with %j may overlap", (definition) => {
	expect(obstacle(definition)).toBeUndefined();
});

it.each([
	["writes to a volume", data, true, "/data"],
	["has no route", {}, false, "no route"],
])("a service that %s overlaps only with start-first", (_, definition, hasRoute, reason) => {
	expect(obstacle(definition, { hasRoute })).toContain(reason);
	expect(obstacle(definition, { hasRoute, order: "start-first" })).toBeUndefined();
});

it("stop-first forbids an overlap that would be safe", () => {
	expect(obstacle({}, { order: "stop-first" })).toContain("update_config");
});

it("versions may share a volume only if two replicas already do", () => {
	const Mounts = [{ Type: "volume", Name: "data", Destination: "/data", RW: true }];
	const writer = (Id: string) => ({ Id, Image: "v1", State: { Status: "running" }, Mounts }) as unknown as Container;

	expect(obstacle(data, { containers: [writer("a")] })).toContain("/data");
	expect(obstacle(data, { containers: [writer("a"), writer("b")] })).toBeUndefined();
});

it.each([
	[fixedPort, { hasRoute: true }, true],
	[fixedPort, { hasRoute: false, order: "start-first" }, false],
	[{ ...fixedPort, ...data }, { hasRoute: true }, false],
])("with %j and %j, the advice is to drop the port: %s", (definition, options, isAdvised) => {
	expect(obstacle(definition, options)?.includes("does not need")).toBe(isAdvised);
});

it.each([
	["service:web", 1, expect.stringContaining("sidecar")],
	["service:web", 0, undefined],
	["service:api", 1, undefined],
])("a sidecar in the network %s with %i replicas", (network_mode, replicas, expected) => {
	const services = [{ name: "sidecar", definition: { network_mode }, replicas }];
	expect(sharedNetworkObstacle({ name: "web" } as Service, { services } as unknown as Project, [])).toEqual(expected);
});
