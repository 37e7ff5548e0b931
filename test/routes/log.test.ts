import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { background, whileRunning } from "../support/programs.ts";
import { useSite } from "./site.ts";
import { type Question, register } from "./support.ts";

const tcpPort = await freePort("0.0.0.0");

describe.each(routeHaproxies())("%s", { timeout: 60_000 }, (program) => {
	const site = useSite(`-program=${program}`, `-tcp-ports=${tcpPort}`);
	const visitor = newHost();
	const faulty = createServer(({ url = "", socket }, response) => {
		if (url.startsWith("/pay")) socket.destroy();
		else if (url === "/garbage") socket.end("hello\r\n\r\n");
		else if (url === "/half") response.write("half", () => setTimeout(() => socket.destroy(), 300));
		else if (url !== "/slow") response.writeHead(Number(url.slice(1)) || 200).end();
	});
	const until = <Value>(what: string, read: () => Value | Promise<Value>) => whileRunning([site.balancer], what, read);
	const read = async (address: string) => (await site.agent.client.consumers.requests({ address })).Requests;
	const logged = (address: string, cause: string) =>
		until(`"${cause}" at ${address}`, async () => {
			const last = (await read(address)).at(-1);
			expect(last?.Cause).toContain(cause);
			return last;
		});

	beforeAll(async () => {
		await once(faulty.listen(0, site.host), "listening");
		const place = { Address: site.host, Port: (faulty.address() as AddressInfo).port };
		const add = (name: string, meta: Record<string, string>, at = place) =>
			register(site.agent.client, name, at, { route: `http://${name}.example.com`, ...meta });
		await site.balancer.stop();
		await site.agent.client.kv.put("disco/routes/users/staff", `ada:$6$salt$${"a".repeat(86)}`);
		await add("shop", { route_timeout: "1s", route_except: "/secret", route_body_max: "10" });
		await add("admin", { route_allow: "192.0.2.0/24" });
		await add("staff", { route_auth: "staff" });
		await add("login", { route_forward_auth: "shop/403" });
		await add("dead", { route_hold: "0s" }, { ...place, Port: 1 });
		await add("private", { route: "http://a.internal" });
		await add("db", { route: `tcp://:${tcpPort}`, route_allow: "192.0.2.0/24" });
		await site.startBalancer();
		await site.balancer.until("http://shop.example.com/", 200);
		await site.balancer.until("http://login.example.com/", 403);
	});
	afterAll(() => void faulty.close());

	test("the command shows a failure without its query string, and the visitor gets a plain page", async () => {
		const reply = await site.balancer.ask("http://shop.example.com/pay?card=4111", { method: "POST", from: visitor });
		expect(reply.text).toContain("<h1>This site could not respond</h1>");
		expect(JSON.stringify(reply)).not.toMatch(/haproxy|disco|127\./i);
		await logged("shop.example.com/pay", "closed");
		const { stdout, stderr } = await site.routes("log", "shop.example.com");
		expect(stdout).toMatch(
			new RegExp(
				`${visitor} +POST /pay +502 +\\d+ ms +shop@\\S+ +the application closed the connection without a response\n$`,
			),
		);
		expect(stderr).toBe("");
	});

	test.each<[string, string, Question?]>([
		["shop.example.com/500", "the application itself"],
		["shop.example.com/slow", "did not respond in time"],
		["shop.example.com/garbage", "not valid HTTP"],
		["shop.example.com/half", "the application closed the connection"],
		["shop.example.com/secret", "ROUTE_EXCEPT"],
		["shop.example.com/large", "ROUTE_BODY_MAX", { method: "POST", body: "x".repeat(11) }],
		["admin.example.com", "not in ROUTE_ALLOW"],
		["staff.example.com", "ROUTE_AUTH"],
		["login.example.com", "refused by the forward auth service"],
		["dead.example.com", "refused the connection"],
		["none.example.com", "no route"],
		["a.internal", "the name is private", { from: site.host, headers: { "x-forwarded-for": "198.51.100.7" } }],
	])("%s: %s", async (address, cause, question) => {
		await Promise.allSettled([site.balancer.ask(`http://${address}`, question)]);
		await logged(address, cause);
	});

	test("a visitor's text stays short and printable", async () => {
		await site.balancer.ask(`http://odd.example.com/"]\\<b>${"x".repeat(5_000)}`);
		expect((await logged("odd.example.com", "no route"))?.Path).toMatch(/^\/%22\]\\<b>x{191}\.\.\.$/);
		connect(site.balancer.httpPort, site.host).resume().write("\x1b[2J\r\n\r\n");
		expect(await logged("", "the request is not valid HTTP")).toMatchObject({ Path: "", Status: 400 });
	});

	test("only a follower gets successful requests", async () => {
		const follower = background(
			process.execPath,
			["dist/disco.js", "routes", "log", "-follow", "-json", "shop.example.com/ok"],
			{ env: { CONSUL_HTTP_ADDR: site.agent.address } },
		);
		onTestFinished(async () => void (await follower.stop()));
		await until("the follower", () => follower.output().includes("Following"));

		for (const path of ["/ok/1", "/ok/2"]) {
			await site.balancer.ask(`http://shop.example.com${path}`);
			await until(path, () => follower.output().includes(path));
		}
		expect(
			follower
				.output()
				.match(/^\{.*/gm)
				?.map((line) => JSON.parse(line)),
		).toMatchObject([{ Path: "/ok/1", Status: 200, Cause: "" }, { Path: "/ok/2" }]);
		expect(await read("shop.example.com/ok")).toEqual([]);
	});

	test("a ban needs no reload, also applies behind a proxy and to TCP, and ends", async () => {
		const { balancer, routes, host } = site;
		const [url, reloads] = ["http://shop.example.com/", await balancer.reloads()];
		const forwarded = { from: host, headers: { "x-forwarded-for": "2001:db8::7" } };
		const knock = () =>
			Promise.allSettled([once(connect({ host, port: tcpPort, localAddress: visitor }).resume(), "close")]);
		await knock();
		await logged(`tcp://:${tcpPort}`, "not in ROUTE_ALLOW");

		expect((await routes("ban", `${host}/24`)).stderr).toContain("trusted proxy");
		expect(await routes("ban", visitor, "2001:DB8::1/32", "-for", "1h")).toMatchObject({ exitCode: 0, stderr: "" });
		await balancer.until(url, 403, { from: visitor });
		await balancer.until(url, 403, forwarded);
		expect(await logged("shop.example.com", "banned")).toMatchObject({ Service: "shop" });

		await knock();
		await logged(`tcp://:${tcpPort}`, "banned");
		expect((await balancer.ask(url, { from: host })).status).toBe(200);

		await routes("unban", visitor);
		await balancer.until(url, 200, { from: visitor });
		expect((await routes("bans")).stdout).toMatch(/^NETWORK +ENDS\n2001:db8::\/32 +\d{4}-\S+\n$/);

		await routes("ban", "2001:db8::/32", "-for=1s");
		await balancer.until(url, 200, forwarded);
		expect(await balancer.reloads()).toBe(reloads);
	});

	test("a long list of bans is still active after a start without the agent", async () => {
		await site.routes("ban", visitor, ...Array.from({ length: 700 }, (_, at) => `2001:db8::${at}`));
		await site.balancer.until("http://shop.example.com/", 403, { from: visitor });
		await site.balancer.stop();
		await site.agent.stop();
		await site.startBalancer();
		expect((await site.balancer.ask("http://shop.example.com/", { from: visitor })).status).toBe(403);
	});
});
