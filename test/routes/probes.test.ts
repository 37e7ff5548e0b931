import { once } from "node:events";
import { createServer } from "node:http2";
import { type AddressInfo, connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { haproxyPrograms } from "../support/balancer.ts";
import { whileRunning } from "../support/programs.ts";
import { type Behaviour, faults, respondsAfter, startReplica } from "./faulty-replica.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

const site = useSite(`-program=${haproxyPrograms().at(-1)}`);

/** The headers that would also differ between two visitors. */
const ownHeaders = /^(?:x-forwarded-(?:for|port)|x-real-ip|user-agent|accept|connection)$/;

async function startSite(name: string, labels: Record<string, string>, behaviour?: Behaviour) {
	const replica = await startReplica(site.host, name, behaviour);
	onTestFinished(() => replica.close());

	await register(site.agent.client, name, replica, labels);
	return replica;
}

/** Waits until the service's only instance has these properties. */
function untilInstance(service: string, expected: object, token?: string) {
	return whileRunning([site.balancer], `the traffic of ${service}`, async () => {
		const question = { Services: [service], ...(token && { Probe: token }) };
		const { Balancers } = await site.agent.client.consumers.traffic(question);

		expect(Balancers[0]?.Routes[0]?.Instances).toMatchObject([expected]);
		return true;
	});
}

test.each([
	["wild", "https://disco-probe.example.com/", { route: "*.example.com" }],
	[
		"strip",
		"http://strip.test/a/b",
		{ route: "http://strip.test/a/b", route_strip: "/a", route_request_header_x_a: "1" },
	],
	[
		"moved",
		"http://moved.test/a/up?x=1",
		{ route: "http://moved.test/a", route_rewrite: "/v2", route_probe: "/a/up?x=1" },
	],
])("the probe of the route %s looks like a visitor's request, and is not traffic", async (name, url, labels) => {
	const seen: object[] = [];
	const replica = await startSite(name, labels, ({ url: path, headers }, response) => {
		const shared = Object.entries(headers).filter(([header]) => !ownHeaders.test(header));
		// Strip the ports, because a test balancer uses non-standard ones.
		seen.push({
			path,
			...Object.fromEntries(shared.map(([header, value]) => [header, `${value}`.replace(/:\d+$/, "")])),
		});
		response.end();
	});
	await site.balancer.until(url, 200);

	await untilInstance(name, { InRotation: true });
	const { Balancers } = await site.agent.client.consumers.traffic({ Services: [name] });
	const Requests = Balancers[0]?.Routes[0]?.Instances?.[0]?.Counts.Requests;

	await untilInstance(name, { Probe: { State: "works", Status: 200 }, Counts: { Requests } }, "token");
	expect(replica.probes).toHaveLength(1);
	expect(seen.at(-1)).toEqual(seen.at(-2));
});

test.each([
	["portal", 500, { State: "fails", Status: 500, RedirectedTo: "/login" }],
	["cookies", 302, { State: "responds", Status: 302, IsLoop: true }],
])("a requested probe of %s follows the redirect to a login page that returns %d", async (name, status, Probe) => {
	await startSite(name, { route: `http://${name}.test` }, ({ url }, response) =>
		response.writeHead(url === "/" ? 302 : status, { location: "/login" }).end(),
	);
	await site.balancer.until(`http://${name}.test`, 302);

	await untilInstance(name, { Probe }, "token");
});

test("a visitor who gives up is an error in the log and the charts, unlike an upload or a closed stream", async () => {
	const { balancer, agent, host } = site;
	const route = "http://git.test";
	await startSite("git", { route }, (request, response) => {
		request.resume();
		if (request.url === "/events") response.flushHeaders();
		if (request.url === "/") response.end();
	});
	await balancer.until(route, 200);

	// The visitors' patience is the input of this test.
	const leave = async (start: string, rest = "\r\n") => {
		const socket = connect(balancer.httpPort, host).resume();
		socket.write(`${start} HTTP/1.1\r\nHost: git.test\r\n${rest}`);
		await sleep(3_000);
		socket.destroy();
	};
	await Promise.all([
		leave("GET /issues"),
		leave("POST /comment", "Content-Length: 2\r\n\r\nhi"),
		leave("PUT /upload", `Content-Length: 9000000\r\n\r\n${"a".repeat(100_000)}`),
		leave("GET /events"),
	]);

	await whileRunning([balancer], "the log and the chart", async () => {
		const { Requests } = await agent.client.consumers.requests({ address: "git.test" });
		const lines = Requests.filter(({ Path }) => Path !== "/").map(
			({ Path, Status, Cause }) => `${Path} ${Status} ${Cause}`,
		);
		expect(lines.sort()).toEqual([
			"/comment 0 the application did not respond, and the client gave up waiting",
			"/issues 0 the application did not respond, and the client gave up waiting",
			"/upload 0 the client disconnected before the application responded",
		]);

		const { Balancers } = await agent.client.consumers.traffic({ Services: ["git"], View: "history" });
		const { GaveUp = [] } = Balancers[0]?.Routes[0]?.History?.Total ?? {};
		expect(GaveUp.reduce((sum, count) => sum + count, 0)).toBeCloseTo(2, 0);
		return true;
	});

	const { State, Traffic } = await balancer.report(route, "git", (report) => report.Traffic.Errors > 0);
	expect([State, Traffic.Errors]).toEqual(["ok", 2]);
	await untilInstance("git", { Counts: { ServerErrors: 0, Broken: 0 } });
});

test("one failed visit reports a site as down, and a probe ends that", async () => {
	const { balancer } = site;
	const route = "http://club.test";
	const replica = await startSite("club", { route });
	await balancer.until(route, 200);
	expect(replica.probes).toEqual([]);

	replica.behaviour = faults["returns 500"];
	await balancer.ask(`${route}/secret`, { method: "POST", headers: { cookie: "session=1" } });
	const { Problems } = await balancer.report(route, "club", ({ State }) => State === "down");
	expect(Problems).toEqual([expect.stringMatching(/^GET \/ returns 500 on club/)]);
	expect(replica.probes.filter(({ url, headers }) => url !== "/" || "cookie" in headers)).toEqual([]);

	replica.behaviour = respondsAfter(0);
	await balancer.report(route, "club", ({ State }) => State === "ok");
});

test("truncated responses are failures, but interim responses and refused uploads count once", async () => {
	const route = "http://files.test";
	const replica = await startSite("files", { route }, (request, response) => {
		if (request.url === "/hints") response.writeEarlyHints({ link: "</a.css>; rel=preload" });
		if (request.url === "/cut")
			response.writeHead(200, { "content-length": 9 }).write("a", () => response.socket?.end());
		else response.writeHead(request.method === "POST" ? 413 : 200, { connection: "close" }).end();
	});
	await site.balancer.until(route, 200);

	await site.balancer.ask(`${route}/hints`);
	await Promise.allSettled([
		site.balancer.ask(route, { method: "POST", body: "a".repeat(4_000_000) }),
		site.balancer.ask(`${route}/cut`),
	]);
	await untilInstance("files", { Counts: { Requests: replica.received, ServerErrors: 1, Open: 0 } });
	await untilInstance("files", { Counts: { Responses: replica.received } });
});

test("gRPC failures count, but statuses that blame the client do not", async () => {
	const server = createServer(({ url }, response) => response.writeHead(200, { "grpc-status": url.slice(1) }).end());
	await once(server.listen(0, site.host), "listening");
	onTestFinished(() => void server.close());

	const route = "http://calls.test";
	const place = { Address: site.host, Port: (server.address() as AddressInfo).port };
	await register(site.agent.client, "calls", place, { route, route_protocol: "h2c" });
	await site.balancer.until(`${route}/0`, 200);

	for (const status of [5, 16, 2, 13, 14, 15]) await site.balancer.ask(`${route}/${status}`);
	await untilInstance("calls", { Counts: { ServerErrors: 4 } });
});
