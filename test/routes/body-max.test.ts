import { once } from "node:events";
import { connect, type OutgoingHttpHeaders } from "node:http2";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { newHost } from "../support/addresses.ts";
import { routeBalancerFlags } from "../support/balancer.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { newDir, register, startApplication, startBalancer, writeCertificate } from "./support.ts";

test.each(routeBalancerFlags())("no body above ROUTE_BODY_MAX arrives, %s", async (flag) => {
	const [host, dir, isNginx] = [newHost(), newDir(), flag === "-kind=nginx"];
	onTestFinished(dir.remove);
	const { ca } = writeCertificate(join(dir.path, "certificates"), ["*.example.com"]);
	const agent = await startDevAgent(discoWords, host);
	onTestFinished(() => agent.stop());
	const shop = await startApplication(host, "shop");
	onTestFinished(() => shop.close());
	await register(agent.client, "shop", shop, {
		route: "shop.example.com/small",
		route_body_max: "1KB",
		route_2: "shop.example.com",
		route_2_body_max: "100KB",
	});
	const args = [flag, `-certificates=${dir.path}/certificates`];
	const balancer = await startBalancer({
		host,
		agent: agent.address,
		dataDir: join(dir.path, "data"),
		args,
		ca,
	});
	onTestFinished(() => balancer.stop());
	await balancer.until("https://shop.example.com/small", "shop");
	const session = connect(`https://${host}:${balancer.httpsPort}`, { ca, servername: "shop.example.com" });
	onTestFinished(() => session.destroy());
	const overHttp2 = async (headers: OutgoingHttpHeaders, body?: string) => {
		const stream = session.request({ ":authority": "shop.example.com", ...headers });
		if (body !== undefined) stream.end(body);
		const [response] = await once(stream, "response");
		stream.destroy();
		return response[":status"];
	};

	const cases = [
		{ path: "/small", bytes: 1024, withLength: 200, without: 200 },
		{ path: "/small", bytes: 1025, withLength: 413, without: 413 },
		{ path: "/", bytes: 60_000, withLength: 200, without: 200 },
		{ path: "/", bytes: 102_400, withLength: 200, without: isNginx ? 200 : 411 },
		{ path: "/", bytes: 102_401, withLength: 413, without: isNginx ? 413 : 411 },
		// Large headers leave little room in the buffer for the body.
		{ path: "/", bytes: 102_401, padding: 50_000, withLength: 413, without: isNginx ? 413 : 411 },
	];
	for (const { path, bytes, padding = 1, withLength, without } of cases) {
		const [body, cookie, length] = ["x".repeat(bytes), "a".repeat(padding), { "content-length": String(bytes) }];
		const overHttp1 = async (more: object) => {
			const question = { method: "POST", body, headers: { cookie, connection: "keep-alive", ...more } };
			return (await balancer.ask(`https://shop.example.com${path}`, question)).status;
		};
		const post = { ":method": "POST", ":path": path, cookie };
		const before = shop.posts.length;
		const statuses = [
			await overHttp1(length),
			await overHttp2({ ...post, ...length }, body),
			await overHttp1({ "transfer-encoding": "chunked" }),
			await overHttp2(post, body),
		];
		expect(statuses, `${bytes} bytes to ${path}`).toEqual([withLength, withLength, without, without]);
		expect(shop.posts.slice(before).map((text) => text.length)).toEqual(
			statuses.flatMap((status) => (status === 200 ? bytes : [])),
		);
	}
	const webSocket = { ":method": "CONNECT", ":protocol": "websocket", ":path": "/", "sec-websocket-version": "13" };
	if (!isNginx) expect(await overHttp2(webSocket)).toBe(200);
});
