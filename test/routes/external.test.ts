import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { externalRouteOperations, withStaleInstancesRemoved } from "../../cli/commands/routes/external.ts";
import { useSite } from "./site.ts";

const site = useSite();
const services = async () => Object.keys((await site.agent.client.catalog.services()).value);
const routes = async (...words: string[]) =>
	expect(await site.routes(...words)).toMatchObject({ exitCode: 0, stderr: "" });

test("a host outside Docker is served, checked, replaced and removed", async () => {
	const {
		agent,
		balancer,
		shop,
		certificate: { cert, key },
	} = site;
	const box = createServer({ cert, key }, (_, response) => response.end("box"));
	await once(box.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => void box.close());
	const checks = async () => (await agent.client.health.checks("nas-example-com")).value.map(({ Status }) => Status);
	await routes("add", "NAS.example.com", `https://localhost:${(box.address() as AddressInfo).port}/`, "header_x_a=b=c");
	expect(await balancer.until("https://nas.example.com/", 200)).toMatchObject({
		text: "box",
		headers: { "x-a": "b=c" },
	});
	await expect.poll(checks).toEqual(["passing"]);
	box.close().closeAllConnections();
	await expect.poll(checks).toEqual(["critical"]);

	await routes("add", "nas.example.com", `${shop.Address}:${shop.Port}`);
	await balancer.report(
		"nas.example.com",
		"nas-example-com",
		({ State, Options }) => State === "ok" && Options.length === 0,
	);
	await balancer.until("https://nas.example.com/", "shop");
	expect(await services()).toEqual(["consul", "nas-example-com"]);
	await routes("remove", "nas.example.com");
	await expect.poll(async () => (await balancer.status()).Balancer?.Routes).toEqual([]);
	expect(await services()).toEqual(["consul"]);
});

test.each([
	["add a.example.com http://127.0.0.1 alow=lan", "did you mean allow?"],
	["add a.example.com http://127.0.0.1 allow lan", "neither a URL nor OPTION=VALUE"],
	["add a.example.com http://127.0.0.1 allow=lan, 192.0.2.7", "the argument after the option allow is not"],
	[
		"add a.example.com http://127.0.0.1 request_header_x=Bearer secret",
		"the argument after the option request_header_x",
	],
	["add a.example.com http://127.0.0.1 https://127.0.0.1", "the same scheme"],
	["add a.example.com http://127.0.0.1/admin", "rewrite=PATH"],
	["add a.example.com http://127.0.0.1:99999", "is not a target"],
	["add a.example.com http://ada:secret@127.0.0.1", "cannot contain a user"],
	["add tcp://:5432 tcp://127.0.0.1:5432 auth=staff", "does not work with tcp://"],
	["add tcp://:5432 127.0.0.1", "has no port"],
	["remove a.example.com", "is not a manually added route"],
])("%s changes nothing", async (line, reason) => {
	expect(await site.routes(...line.split(" "))).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(reason) });
	expect(await services()).toEqual(["consul"]);
});

test("removing one address keeps the other routes of its service, with their options", async () => {
	const { client } = site.agent;
	const meta = { route: "a.test", route_compress: "true", route_2: "b.test,c.test", route_2_allow: "lan" };
	const urls = [`${site.shop.Address}:${site.shop.Port}`];
	await client.txn.apply(
		await withStaleInstancesRemoved(client, ["box"], externalRouteOperations({ name: "box", urls, meta })),
	);
	await routes("remove", "a.test");
	await routes("remove", "c.test");
	expect((await client.catalog.service("box")).value[0]?.ServiceMeta).toEqual({ route: "b.test", route_allow: "lan" });
});
