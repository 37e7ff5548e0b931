import { once } from "node:events";
import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect as connectTcp } from "node:net";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { rotateRouteKeys } from "../../balancer/certificates/rotation.ts";
import { Secret } from "../../balancer/certificates/secret.ts";
import { storeKeys } from "../../balancer/certificates/store-keys.ts";
import { kvText } from "../../client/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { routeKeys } from "../../protocol/routes/index.ts";
import { pebbleName } from "../support/pebble.ts";
import { eventually, outcome, succeed, whileRunning } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";
import { Site } from "./acme-site.ts";
import { register, type TestBalancer } from "./support.ts";

describe("several balancers with an ACME CA", () => {
	const site = new Site();
	const { balancers } = site;
	const first = () => balancers[0] as TestBalancer;
	beforeAll(async () => {
		await site.start();
		await site.balancer(0);
	});
	afterAll(() => site.stop());

	test("one label leads to verified HTTPS over HTTP/2, and HTTP redirects", async () => {
		await site.route("shop.example.com");
		const { host, httpsPort } = first();
		await first().until("https://shop.example.com/", "app");
		const root = join(site.dir.path, "root.pem");
		writeFileSync(root, site.pebble.root);
		const origin = `shop.example.com:${httpsPort}`;
		const curl = ["-sS", "--noproxy", "*", "--cacert", root, "--resolve", `${origin}:${host}`, "-o", "/dev/null"];
		expect(await succeed("curl", [...curl, "-w", "%{http_version} %{http_code}", `https://${origin}/`])).toBe("2 200");
		expect((await first().ask("http://shop.example.com/cart?a=1")).headers.location).toBe(`https://${origin}/cart?a=1`);
		const report = await first().report("shop.example.com", "shop", ({ State }) => State === "ok");
		expect(report).toMatchObject({ Problems: [], Certificate: { Source: "acme" } });
	});

	test("each certificate is ordered once, and no key or snapshot has a readable private key", async () => {
		await Promise.all([1, 2].map((index) => site.balancer(index)));
		for (const name of ["one.example.com", "two.example.com", "*.apps.example.com", "local.test"])
			await site.route(name);
		for (const name of ["shop.example.com", "one.example.com", "two.example.com", "x.apps.example.com"]) {
			for (const balancer of balancers) await balancer.until(`https://${name}/`, "app");
			expect(new Set(await Promise.all(balancers.map((balancer) => site.serial(balancer, name)))).size).toBe(1);
		}
		expect(site.pebble.counts()).toEqual({ orders: 4, certificates: 4 });
		const { kv } = site.agent.client;
		const ca = String(
			await eventually("the local authority", async () => (await kv.raw(routeKeys.localAuthority)).value),
		);
		for (const balancer of balancers) await balancer.until("https://local.test/", "app", { ca });

		const snapshot = join(site.dir.path, "snapshot");
		await succeed(process.execPath, [
			"dist/disco.js",
			"snapshot",
			"save",
			`-http-addr=${site.agent.address}`,
			snapshot,
		]);
		const values = (await kv.list("")).value.map(kvText).join();
		for (const text of [values, gunzipSync(readFileSync(snapshot)).toString("latin1")]) {
			expect(text).toContain("BEGIN CERTIFICATE");
			// Every P-256 key in PKCS #8 begins with the second pattern.
			expect(text).not.toMatch(/PRIVATE KEY|MIGHAgEAMBMGByqGSM49/);
		}
	});

	test("every balancer explains a wrong DNS record, and the certificate follows its correction", async () => {
		const wrong = `${site.network}.99`;
		const before = site.pebble.counts();
		await site.route("blog.example.com", [wrong]);

		const problem = `resolves to ${wrong}, where no balancer responds`;
		for (const balancer of balancers)
			await balancer.report("blog.example.com", "blog", ({ Problems }) => Problems.includes(problem));
		expect(site.pebble.counts()).toEqual(before);

		await eventually("the problem in disco routes", async () => {
			const { exitCode, stdout } = await outcome(process.execPath, [
				"dist/disco.js",
				"routes",
				`-http-addr=${site.agent.address}`,
			]);
			return exitCode === 2 && stdout.includes(problem);
		});

		await site.pebble.resolve("blog.example.com", first().host);
		await whileRunning(balancers, "the certificate", () => site.serial(first(), "blog.example.com"), 60_000);
		for (const balancer of balancers)
			await balancer.report("blog.example.com", "blog", ({ Problems }) => Problems.length === 0);
	});

	test("a token that no order is waiting for goes to the host's routes", async () => {
		const url = "http://shop.example.com/.well-known/acme-challenge";
		expect((await first().ask(`${url}/${"t".repeat(43)}`)).status).toBe(308);

		await register(site.agent.client, "shop", site.application, { route: "shop.example.com", route_2: url });
		for (const balancer of balancers) await balancer.until(`${url}/${"t".repeat(43)}`, "app");
	});

	test("a certificate and a wildcard are renewed under load without a reload", async () => {
		const names = ["shop.example.com", "x.apps.example.com"];
		await site.expectRenewal(first(), names, async () => {
			for (const name of names) await site.disco("routes", "renew", name);
		});
		await expect(site.disco("routes", "renew", "typo.example.com")).rejects.toThrow("no ordered certificate");
	});

	test("a rotation, also after an interrupted one, replaces every key under load", async () => {
		const { client } = site.agent;
		const keyFile = (index: number) => join(site.dir.path, `data${index}/routes.key`);
		const previous = new Secret(Buffer.from(readFileSync(keyFile(0), "utf8"), "base64"), nodeRandom);
		const localCa = await site.disco("routes", "ca");

		const distribute = async (key: string) => {
			writeFileSync(keyFile(0), key);
			throw new Error("interrupted");
		};
		const options = { client, clock: nodeClock, random: nodeRandom, keyFile: keyFile(0), force: false, distribute };
		await expect(rotateRouteKeys(options)).rejects.toThrow("interrupted");

		await site.expectRenewal(first(), ["shop.example.com", "one.example.com", "x.apps.example.com"], async () => {
			await site.disco("cluster", "rotate", "routes", `-key-file=${keyFile(0)}`);
			await expect(site.disco("cluster", "rotate", "routes", `-key-file=${keyFile(1)}`)).rejects.toThrow(
				"cannot decrypt the stored keys",
			);
			for (let index = 1; index < balancers.length; index++) copyFileSync(keyFile(0), keyFile(index));
		});
		expect(balancers.map((each) => each.output()).join()).toContain("replaced the key of the ACME account");

		const ca = await site.disco("routes", "ca");
		expect(ca).not.toBe(localCa);
		for (const balancer of balancers) await balancer.until("https://local.test/", "app", { ca });

		const stored = (await client.kv.list(storeKeys.certificates)).value;
		expect(stored.map((pair) => previous.open(kvText(pair), pair.Key))).toEqual(Array(5).fill(undefined));
		expect(existsSync(`${keyFile(0)}.previous`)).toBe(false);
	});

	test("a balancer restarts with HTTPS while the agent is down", async () => {
		const ca = String((await site.agent.client.kv.raw(routeKeys.localAuthority)).value);
		await Promise.all(balancers.map((each) => each.stop()));
		await site.agent.stop();
		const balancer = await site.balancer(0);
		const replies = [
			await balancer.ask("https://shop.example.com/"),
			await balancer.ask("https://x.apps.example.com/"),
			await balancer.ask("https://local.test/", { ca }),
		];
		expect(replies.map(({ echo }) => echo?.instance)).toEqual(["app", "app", "app"]);
	});
});

test("orders through the proxy in HTTPS_PROXY, and without a contact that the CA rejects", async ({
	onTestFinished,
}) => {
	const site = new Site();
	const asked = new Set<string | undefined>();

	const proxy = createServer().on("connect", ({ url }, client) => {
		asked.add(url);
		const server = connectTcp(14_000, site.host);
		for (const socket of [client, server]) socket.on("error", () => socket.destroy());
		client.write("HTTP/1.1 200 OK\r\n\r\n");
		client.pipe(server).pipe(client);
	});

	onTestFinished(() => site.stop().finally(() => proxy.close()));
	await Promise.all([site.start(), once(proxy.listen(0, site.host), "listening")]);
	const balancer = await site.balancer(0, {
		args: [`-acme-directory=https://${pebbleName}:14000/dir`, "-acme-email=bücher@example.com"],
		env: { HTTPS_PROXY: `http://${site.host}:${(proxy.address() as AddressInfo).port}`, NO_PROXY: "other.test" },
	});

	await site.route("shop.example.com");
	await balancer.until("https://shop.example.com/", "app");
	expect([...asked]).toEqual([`${pebbleName}:14000`]);
	expect(balancer.output()).toMatch(/registering without a contact, because the CA returned 400: .*ASCII/);
	expect(site.pebble.counts()).toEqual({ orders: 1, certificates: 1 });
});

test("orders nothing for a host that is added during a reload, until the new HAProxy responds to its challenges", async ({
	onTestFinished,
}) => {
	const site = new Site();
	const [program, hold, holding] = ["haproxy", "hold", "holding"].map((name) => join(site.dir.path, name)) as [
		string,
		string,
		string,
	];

	onTestFinished(() => {
		rmSync(hold, { force: true });
		return site.stop();
	});

	// On a reload, the master runs this script again while the old worker continues to serve. It also runs it after each
	// start, to enter wait mode.
	const wait = `[[ " $* " != *" -W "* || -n $HAPROXY_MWORKER_WAIT_ONLY ]] || while [ -e ${hold} ]; do touch ${holding}; sleep 0.05; done`;
	writeFileSync(program, `#!/bin/bash\n${wait}\nexec -a "$0" ${programPath("haproxy")} "$@"\n`, { mode: 0o755 });
	await site.start();

	const balancer = await site.balancer(0, { args: [`-program=${program}`] });
	writeFileSync(hold, "");
	const packed = { route: "http://packed.example.com", route_compress: "true" };
	await register(site.agent.client, "packed", { Address: site.host, Port: 1 }, packed);
	await whileRunning([balancer], "the reload", () => existsSync(holding));
	await site.route("shop.example.com");
	await balancer.until("http://shop.example.com/", 308);
	await whileRunning([balancer], "the end of the first checks", () =>
		/no balancer responds|got a certificate/.test(balancer.output()),
	);

	expect(site.pebble.counts().orders).toBe(0);
	rmSync(hold);
	await balancer.until("https://shop.example.com/", "app");
	expect(site.pebble.counts()).toEqual({ orders: 1, certificates: 1 });
});
