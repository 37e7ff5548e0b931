import { expect, it } from "vitest";
import type { Gates } from "../../protocol/catalog/deployments.ts";
import { takesRequests } from "../../template/haproxy/index.ts";
import { buildBackend } from "../proxy/backends.ts";
import { DeploymentGates } from "../sources/gates.ts";
import type { RouteInstance } from "./instance.ts";
import { parseClaims } from "./labels.ts";
import { buildTable } from "./table.ts";

function instance(container: string, fields: Partial<RouteInstance> = {}, meta = {}): RouteInstance {
	const number = Number(container.at(-1));
	return {
		...{ Node: "m1", ID: `m1:${container}:80`, Name: "shop-web", Address: `10.0.0.${number}`, Port: 80, Tags: [] },
		...{
			Status: "passing",
			Failing: "",
			Weights: { Passing: 1, Warning: 1 },
			CreateIndex: number,
			ModifyIndex: number,
		},
		Meta: { route: "http://shop.test", disco_container: `m1:${container}`, ...meta },
		...fields,
	};
}

function serve(instances: readonly RouteInstance[], given: Partial<Gates>) {
	const gates = new DeploymentGates();
	gates.projects = [["shop", { Switches: {}, Held: [], Healthy: [], ...given }]];

	const { routes } = buildTable({
		claims: instances.flatMap((each) => parseClaims(gates.apply(each), false)),
		records: { users: new Map(), reserved: new Map(), owners: new Map() },
		settings: { kind: "haproxy", tcpPorts: [], partials: new Set() },
		...{ previous: new Map(), numbers: new Map(), backendCount: 0, nowMs: 0 },
	});
	const [route] = routes.values();
	const servers = route === undefined ? [] : buildBackend(route, { users: new Map(), authBackends: new Map() }).servers;
	return { route, servers, used: servers.filter(takesRequests).map(({ address }) => Number(address.at(-1))) };
}

const serving = (name: string, ...Names: string[]) => ({
	Switches: { "web@m1": { Names: ["shop-web", ...Names], Serving: [name] } },
});
const [old, next] = [instance("shop-web-1"), instance("shop-web-2")];

it("uses only the containers that the record names, and leaves other services and machines alone", () => {
	expect(serve([old, next], serving("shop-web-1")).used).toEqual([1]);
	expect(serve([old, next], serving("shop-web-2")).used).toEqual([2]);
	expect(serve([old, instance("shop_web_2")], serving("shop-web-1")).used).toEqual([1]);
	expect(
		serve([old, instance("shop-web-admin-2"), instance("shop-web-3", { Node: "m2" })], serving("shop-web-1")).used,
	).toHaveLength(3);
});

it("uses a container in standby when no serving one is usable, but never one that is held", () => {
	expect(serve([next], serving("shop-web-1")).used).toEqual([2]);
	expect(serve([{ ...old, Status: "critical" }, next], serving("shop-web-1")).used).toEqual([2]);
	expect(serve([next], { Held: ["shop-web@m1"] }).used).toEqual([]);
});

it("keeps the options of the serving version, and moves sticky sessions", () => {
	const sticky = instance("shop-web-2", {}, { route_sticky: "true" });
	expect(serve([old, sticky], serving("shop-web-1")).route?.options.sticky).toBeUndefined();
	expect(
		serve([old, sticky], serving("shop-web-2"))
			.servers.map(({ state }) => state)
			.sort(),
	).toEqual(["maint", "ready"]);
});

it("never serves a new version without the protection that it asks for", () => {
	const guarded = instance("shop-web-2", {}, { route_allow: "10.1.0.0/16" });
	expect(serve([old, guarded], serving("shop-web-1")).route?.options.allow).toBeDefined();
});

it("lets a renamed service take the route over", () => {
	const renamed = instance("shop-site-2", { Name: "shop-site" });
	expect(serve([old, renamed], {}).used).toEqual([1]);
	expect(serve([old, renamed], serving("shop-site-2", "shop-site")).used).toEqual([2]);
});

it("uses a starting container whose health command has passed, unless another check fails", () => {
	const starting = (Status: RouteInstance["Status"]) =>
		({ ...old, Status: "critical", OnceStarted: { Status, Failing: "" } }) as const;
	const Healthy = ["shop-web-1@m1"];

	expect(serve([starting("passing")], {}).used).toEqual([]);
	expect(serve([starting("passing")], { Healthy }).used).toEqual([1]);
	expect(serve([starting("critical")], { Healthy }).used).toEqual([]);
});
