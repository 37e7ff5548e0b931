import { hash } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { nodeHaproxyClient } from "../../lib/haproxy/index.ts";
import type { RouteTraffic } from "../../protocol/api/index.ts";
import { countersCommand, parseCounters } from "../../template/haproxy/index.ts";
import { haproxyPrograms, routeHaproxies } from "../support/balancer.ts";
import { eventually } from "../support/programs.ts";
import { call, createCallServer, protocols } from "./calls.ts";
import { useSite } from "./site.ts";
import { type Question, register, startApplication } from "./support.ts";

// A waiting request is either held, because its route has no instance, or retried, because the instance refuses it.

describe.each(routeHaproxies())("HAProxy %s", (program) => {
	const site = useSite(`-program=${program}`);
	const ask = (command: string) =>
		nodeHaproxyClient.ask({ path: join(site.dir, "data/run/haproxy.sock") }, command, 10_000);
	const readCounters = async () =>
		parseCounters(await ask(countersCommand)).filter(({ backend }) => backend.startsWith("route_"));
	const countOpen = async () => (await readCounters()).reduce((sum, row) => sum + (row.server ? 0 : row.open), 0);

	async function start(name: string) {
		const application = await startApplication(site.host, name);
		onTestFinished(() => application.close());
		return application;
	}

	/** Serves a route once, and stops its only instance. `isRegistered` leaves that instance in the catalog. */
	async function stopInstance(name: string, labels: Record<string, string>, url: string, isRegistered = false) {
		const previous = await start("previous");
		await register(site.agent.client, `${name}/${name}-1`, previous, labels);
		await site.balancer.until(url, "previous");
		await previous.close();
		if (isRegistered) return;

		await site.agent.client.agent.deregisterService(`${name}-1`);
		const isInRotation = async () =>
			(await readCounters()).some(({ server, inRotation }) => server?.startsWith(`${name}-1`) && inRotation);
		await expect.poll(isInRotation).toBe(false);
	}

	/** Resolves with the status, which is 0 if the connection was closed. The body is the URL. */
	const post = (url: string, question: Question = {}) =>
		site.balancer.ask(url, { method: "POST", body: url, ...question }).then(
			({ status }) => status,
			() => 0,
		);

	beforeAll(async () => {
		const reloads = await site.balancer.reloads();
		await site.agent.client.kv.put("disco/routes/users/staff", `ada:{SHA}${hash("sha1", "secret", "base64")}`);
		await register(site.agent.client, "gate", site.shop, {});

		// The first list of users causes a reload, which would send the first test's held requests back.
		await eventually("the reload", async () => (await site.balancer.reloads()) > reloads);
		await site.balancer.oldWorkersEnded();
	});

	const allow = { route_2_allow: "192.0.2.0/24" };
	const viaProxy = { from: site.host, headers: { "x-forwarded-proto": "https" } };

	test.each([
		{ name: "allow", options: allow, status: 403 },
		{ name: "password", options: { route_2_auth: "staff" }, status: 401 },
		{ name: "login", options: { route_2_forward_auth: "gate/fail" }, status: 500 },
		{ name: "wildcard", options: allow, status: 403, route: "http://*.wildcard.test", host: "a.wildcard.test" },
		{ name: "proxy", options: allow, status: 403, route: "https://proxy.example.com", host: "proxy.example.com" },
	])("a held request does not pass the rules that an update adds for its path: $name", async (row) => {
		const { name, host = `${name}.test`, route = `http://${host}` } = row;
		const [url, question] = [`http://${host}`, name === "proxy" ? viaProxy : {}];
		await stopInstance(name, { route }, route.replace("*", "a"));

		const replies = Promise.all([post(`${url}/admin/held`, question), post(`${url}/cart`, question)]);
		await expect.poll(countOpen).toBe(2);

		const next = await start("next");
		const route_2 = `${route.split(":")[0]}://${host}/admin`;
		await register(site.agent.client, `${name}/${name}-2`, next, { route, route_2, ...row.options });

		const [guarded, open] = await replies;
		expect([307, 503]).toContain(guarded);
		// This request is only redirected if the reload overtakes its release.
		expect([200, 307]).toContain(open);
		expect(next.posts).toEqual(open === 200 ? [`${url}/cart`] : []);
		await site.balancer.until(`${url}/admin/held`, row.status, question);
	});

	// HAProxy 2.6 does not notice that these visitors have left, and logs no failure.
	const isNewest = program === haproxyPrograms().at(-1);

	if (isNewest)
		test("the log does not blame an instance for visitors who left during the hold", async () => {
			const route = "http://left.test";
			await stopInstance("left", { route }, route);

			const sockets = Array.from({ length: 8 }, () => connect(site.balancer.httpPort, site.host).resume());
			for (const socket of sockets) socket.write("GET /held HTTP/1.1\r\nHost: left.test\r\n\r\n");
			await expect.poll(countOpen).toBe(sockets.length);
			// The visitors' patience, and the time until the instance returns, are the input of this test.
			await setTimeout(1_500);
			for (const socket of sockets) socket.destroy();
			await setTimeout(1_500);
			await register(site.agent.client, "left/left-2", site.shop, { route });

			const readRows = async () => {
				const { Requests } = await site.agent.client.consumers.requests({ address: "left.test" });
				return Requests.filter(({ Path }) => Path === "/held").map(({ Instance, Cause }) => ({ Instance, Cause }));
			};
			const Cause = "the client gave up while the balancer was waiting for an instance (ROUTE_HOLD)";
			await expect.poll(readRows).toHaveLength(sockets.length);
			expect(await readRows()).toEqual(sockets.map(() => ({ Instance: "", Cause })));
		});

	test("a held request follows its path to another service, and the others are served", async () => {
		const route = "http://moves.test";
		await stopInstance("moves", { route }, route);
		const reloads = await site.balancer.reloads();

		const [moved, stays] = [site.balancer.ask(`${route}/api/orders?page=2`), post(`${route}/cart`)];
		await expect.poll(countOpen).toBe(2);
		await register(site.agent.client, "api", site.shop, { route: `${route}/api` });
		expect(await moved).toMatchObject({ status: 307, headers: { location: "//moves.test/api/orders?page=2" } });

		await register(site.agent.client, "moves/moves-2", site.shop, { route });
		expect([await stays, await site.balancer.reloads()]).toEqual([200, reloads]);
	});

	test.each([
		{ name: "guarded", options: allow },
		{ name: "split", options: {} },
	])("a request that is being retried is refused once its path has another route: $name", async ({ name, options }) => {
		const route = `http://${name}.test`;
		await stopInstance(name, { route }, route, true);

		const reply = post(`${route}/admin/held`);
		await expect.poll(countOpen).toBe(1);
		const next = await start("next");
		await register(site.agent.client, `${name}/${name}-1`, next, { route, route_2: `${route}/admin`, ...options });

		expect([0, 503]).toContain(await reply);
		await site.balancer.until(route, "next");
		expect(next.posts).toEqual([]);
	});

	test("a new path leaves the requests alone that an instance has accepted", async () => {
		const [route, application] = ["http://busy.test", await start("busy")];
		await register(site.agent.client, "busy", application, { route });
		await site.balancer.until(route, "busy");

		const upload = connect(site.balancer.httpPort, site.host);
		onTestFinished(() => void upload.destroy());
		upload.write("POST / HTTP/1.1\r\nhost: busy.test\r\ncontent-length: 2\r\n\r\na");
		await once(application.server, "request");

		await register(site.agent.client, "busy-api", site.shop, { route: `${route}/api` });
		await site.balancer.until(`${route}/api`, "shop");
		upload.write("b");
		expect(String(await once(upload, "data"))).toContain("200 OK");
	});

	test.each(protocols)("calls with %s wait for an instance that does not listen yet", async (protocol) => {
		const [name, route] = [`slow-${protocol}`, `http://slow-${protocol}.test`];
		const labels = { route, route_protocol: protocol };
		const application = await createCallServer(protocol, site.host, site.certificate);
		await application.listen();
		await register(site.agent.client, `${name}/${name}-1`, application, labels);
		await site.balancer.until(route, 200);

		await application.close();
		await site.agent.client.agent.deregisterService(`${name}-1`);
		const servers = async () => (await readCounters()).filter(({ server }) => server?.startsWith(`${name}-1`));
		await expect.poll(async () => (await servers()).some(({ inRotation }) => inRotation)).toBe(false);
		const held = [call(site.balancer, route, "held"), call(site.balancer, route, "stream", { staysOpen: true })];
		await expect.poll(countOpen).toBe(2);

		await register(site.agent.client, `${name}/${name}-1`, application, labels);
		await register(site.agent.client, `${name}/later`, site.shop, { route: `http://later-${protocol}.test` });
		await site.balancer.until(`http://later-${protocol}.test`, "shop");
		const starting = call(site.balancer, route, "starting");
		await expect.poll(countOpen).toBe(3);

		// The reload that another route needs must not strand the calls.
		const route_timeout = `${70 + protocols.indexOf(protocol)}s`;
		await register(site.agent.client, `${name}/other`, site.shop, { route: `${route}.other`, route_timeout });
		const readConfig = () => readFileSync(join(site.dir, "data/run/haproxy.cfg"), "utf8");
		await expect.poll(readConfig).toContain(`timeout server ${route_timeout}`);
		await application.listen();

		expect(await Promise.all([...held, starting])).toEqual([200, 200, 200]);
		expect(application.calls.toSorted()).toEqual(["held", "starting", "stream"]);
		await site.balancer.until(`${route}.other`, "shop");
	});

	test("calls with h2c avoid a replica that does not listen, after at most one failure if it has crashed", async () => {
		const labels = { route: "http://pair.test", route_protocol: "h2c" };
		const [first, second] = [await createCallServer("h2c", site.host), await createCallServer("h2c", site.host)];
		await first.listen();
		await register(site.agent.client, "pair/pair-1", first, labels);
		await site.balancer.until(labels.route, 200);
		await register(site.agent.client, "pair/pair-2", second, labels);
		await expect.poll(async () => (await readCounters()).some(({ server }) => server?.startsWith("pair-2"))).toBe(true);

		const countFailures = async () => {
			let failures = 0;
			for (let count = 0; count < 10; count++)
				if ((await call(site.balancer, labels.route, "call")) !== 200) failures++;
			return failures;
		};
		expect(await countFailures()).toBe(0);

		await second.listen();
		await expect.poll(() => countFailures().then(() => second.calls.length)).toBeGreaterThan(0);
		await first.close();
		expect(await countFailures()).toBeLessThanOrEqual(1);
	});

	test("the log explains a request whose hold time has ended", async () => {
		const route = "http://ends.test";
		await stopInstance("ends", { route, route_hold: "2s" }, route);

		expect(await post(route)).toBe(503);
		const readLog = async () => (await site.agent.client.consumers.requests({ address: route })).Requests;
		await expect
			.poll(readLog)
			.toContainEqual(expect.objectContaining({ Cause: expect.stringContaining("no instance") }));
		expect(site.balancer.output()).not.toContain("Lua function");
	});

	test("a visitor who leaves while its instance refuses connections is an error of the route", async () => {
		const route = "http://leaves.test";
		await stopInstance("leaves", { route, route_hold: "4s" }, route, true);

		const visitor = connect(site.balancer.httpPort, site.balancer.host);
		visitor.write("GET / HTTP/1.1\r\nHost: leaves.test\r\n\r\n");
		await expect.poll(countOpen).toBe(1);
		// That is longer than a click on another link, and shorter than the wait limit.
		await setTimeout(1_500);
		visitor.destroy();

		const countErrors = async () => {
			const routes: { Address: string; Traffic: RouteTraffic }[] = JSON.parse(
				(await site.routes("-format=json")).stdout,
			);
			return routes.find(({ Address }) => Address === route)?.Traffic.Errors;
		};
		await expect.poll(countErrors, { timeout: 20_000, interval: 1_000 }).toBe(1);
	}, 40_000);
});
