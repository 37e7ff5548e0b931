import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type ContainerService, unconfirmedCheck } from "../../protocol/catalog/container-instances.ts";
import type { InstanceLink, RouteInstance } from "../routes/instance.ts";
import { readSavedRoutes, saveRoutes } from "./saved.ts";
import { applyAddressTrust } from "./trust.ts";

const labels = { route: "shop.test" };
const plain: RouteInstance = {
	...{ Node: "m1", ID: "m1:shop:80", Name: "shop", Address: "172.17.0.2", Port: 80, Tags: [], Meta: labels },
	...{ Status: "passing", Failing: "", Weights: { Passing: 1, Warning: 1 }, CreateIndex: 1, ModifyIndex: 1 },
};
const container: RouteInstance = { ...plain, Meta: { ...labels, disco_container: "m1:shop" } };
const running: ContainerService = {
	...{ id: plain.ID, name: "shop", address: "172.17.0.3", port: 80 },
	...{ meta: container.Meta, tags: [], status: "passing" },
};
const started: RouteInstance = { ...container, HasStarted: true };
const starting = { status: "critical", isStarting: true } as const;
const withoutTags = { tags: undefined } as unknown as Partial<ContainerService>;
const placeOf = ({ Status, Address }: RouteInstance) => (Status === "critical" ? "nowhere" : `${Address} ${Status}`);

test.each<[string, RouteInstance, boolean, string]>([
	["a container in the catalog", container, false, "172.17.0.2 passing"],
	["a container that its agent has restored", { ...container, IsUnconfirmed: true }, false, "nowhere"],
	["a saved container", container, true, "nowhere"],
	["a saved container that drains", { ...container, Status: "maintenance" }, true, "nowhere"],
	["a saved instance that is not a container", plain, true, "172.17.0.2 passing"],
])("%s of another machine", (_, instance, mayBeStale, expected) => {
	for (const local of [undefined, { node: "m2", services: new Map([[running.id, running]]) }])
		expect(placeOf(applyAddressTrust(instance, { local, mayBeStale }))).toBe(expected);
});

test.each<[string, RouteInstance, Partial<ContainerService> | undefined, string]>([
	["is not known to run", container, undefined, "nowhere"],
	["of 0.3.0 is not known to run", plain, undefined, "nowhere"],
	["of 0.3.0 runs", plain, {}, "172.17.0.3 passing"],
	["runs before its agent knows", { ...container, IsUnconfirmed: true }, {}, "172.17.0.3 passing"],
	["is paused", container, { status: "critical" }, "nowhere"],
	["drains", container, { status: "maintenance" }, "172.17.0.3 maintenance"],
	["fails a check of the agent", { ...container, Status: "critical" }, { status: "maintenance" }, "nowhere"],
	["has a successor with an allow list", container, { meta: { ...labels, route_allow: "10.0.0.0/8" } }, "nowhere"],
	["has a successor with other tags", container, { tags: ["urlprefix-/"] }, "nowhere"],
	["has a successor of another service", container, { name: "admin" }, "nowhere"],
	["has a successor without its route", container, { meta: {} }, "nowhere"],
	["has a successor with another route", container, { meta: { route: "admin.test" } }, "nowhere"],
	["has tags that other programs may change", { ...container, Tags: ["primary"] }, withoutTags, "172.17.0.3 passing"],
	["has no address of its own", container, { address: "" }, "172.17.0.2 passing"],
	["is starting", container, starting, "nowhere"],
	["is starting, and has passed the deployment's check", started, starting, "172.17.0.3 passing"],
	["is paused after it has passed the deployment's check", started, { status: "critical" }, "nowhere"],
	["has a warning in the catalog", { ...container, Status: "warning" }, {}, "172.17.0.3 warning"],
	["has an ID of its own", { ...container, ID: "shop" }, undefined, "nowhere"],
])("a container of this machine that %s", (_, instance, change, expected) => {
	const services = new Map(change && [[running.id, { ...running, ...change }]]);
	for (const mayBeStale of [false, true])
		expect(placeOf(applyAddressTrust(instance, { local: { node: "m1", services }, mayBeStale }))).toBe(expected);
});

test("only in a file of 0.3.0 do all instances with a registrator's ID count as containers", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-saved-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	const path = join(dir, "routes.json");
	const instances = [plain, { ...plain, ID: "shop-1" }];
	const statuses = async () =>
		(await readSavedRoutes(path))?.instances.map(
			(each) => applyAddressTrust(each, { local: undefined, mayBeStale: true }).Status,
		);

	writeFileSync(
		path,
		JSON.stringify({ format: 1, backendCount: 1, instances, users: [], reserved: [], owners: [], numbers: [] }),
	);
	expect(await statuses()).toEqual(["critical", "passing"]);

	const records = { users: new Map(), sets: new Map(), reserved: new Map(), owners: new Map() };
	await saveRoutes(path, { instances, records, numbers: new Map(), backendCount: 1 });
	expect(await statuses()).toEqual(["passing", "passing"]);
});

test("a failed agent takes out only the containers that neither Docker nor a working link vouches for", () => {
	const instance = { ...container, Status: "critical", WithoutAgent: { Status: "passing", Failing: "" } } as const;
	const local = { node: "m1", services: new Map([[running.id, running]]) };
	const linked = { way: "linked", name: "m1", address: "10.0.0.1", port: 8303, tls: "" } as const;

	const statuses = [{ local }, { link: linked }, { link: { way: "published" } as const }].map(
		(evidence) => applyAddressTrust(instance, { local: undefined, mayBeStale: false, ...evidence }).Status,
	);
	expect(statuses).toEqual(["passing", "passing", "critical"]);
});

test.each<[string, RouteInstance]>([
	["was registered by hand", { ...plain, ID: "shop" }],
	["belongs to another registrator", { ...container, Meta: { ...labels, disco_container: "other:shop" } }],
])("an instance of this machine that %s is not compared with Docker", (_, instance) => {
	const local = { node: "m1", services: new Map() };

	expect(applyAddressTrust(instance, { local, mayBeStale: false })).toStrictEqual(instance);
});

test("an unconfirmed container is reported with the check that says so", () => {
	expect(applyAddressTrust(container, { local: undefined, mayBeStale: true }).Failing).toBe(unconfirmedCheck.name);
});

test("Docker does not vouch for another machine's instance that has the same ID", () => {
	const local = { node: "m1", services: new Map([[running.id, running]]) };

	expect(placeOf(applyAddressTrust({ ...container, Node: "m2" }, { local, mayBeStale: true }))).toBe("nowhere");
});

test.each([
	[false, "State of the container"],
	[true, ""],
])("Docker's port and status replace the catalog's, and a start (%s) is no failure", (isStarting, expected) => {
	const local = {
		node: "m1",
		services: new Map([
			[running.id, { ...running, port: 81, status: "critical" as const, ...(isStarting && { isStarting }) }],
		]),
	};
	const instance = applyAddressTrust(container, { local, mayBeStale: false });

	expect(instance).toMatchObject({ Port: 81, Status: "critical", Failing: expected });
});

test.each<[InstanceLink, string]>([
	[{ way: "linked", name: "m1", address: "10.0.0.1", port: 8303, tls: "" }, "172.17.0.2 passing"],
	[{ way: "published" }, "nowhere"],
	[{ way: "local" }, "nowhere"],
	[{ way: "down" }, "nowhere"],
])("only a working link vouches for an unconfirmed container: %j", (link, expected) => {
	const instance = applyAddressTrust(
		{ ...container, IsUnconfirmed: true },
		{ local: undefined, mayBeStale: true, link },
	);

	expect([placeOf(instance), instance.Link]).toEqual([expected, link]);
});
