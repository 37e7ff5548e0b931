import { hash } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import fc from "fast-check";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseContainer } from "../../registrator/docker/container.ts";
import { servicesFromContainer } from "../../registrator/mapping/services-from-container.ts";
import { type ContainerDraft, inspectResponse } from "../../registrator/testing/containers.ts";
import { plainMapping } from "../../registrator/testing/mapping.ts";
import { startAgent, type TestAgent } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { pathInterpretations, spelledPath } from "./path-spellings.ts";
import {
	type Application,
	newDir,
	register,
	startApplication,
	startBalancer,
	type TestBalancer,
	writeCertificate,
} from "./support.ts";

describe.each(["haproxy", "nginx"])("translated routes with %s", (kind) => {
	const host = newHost();
	const dir = newDir();
	const { ca } = writeCertificate(join(dir.path, "certs"), ["*.example.com"]);
	let agent: TestAgent;
	let balancer: TestBalancer;
	let application: Application;

	const add = (name: string, draft: ContainerDraft) => {
		const options = { ...plainMapping, internal: true, explicit: true, dialects: ["traefik", "nginx-proxy"] } as const;
		const [service] = servicesFromContainer(parseContainer(inspectResponse(draft)), undefined, "", options).services;
		return register(agent.client, name, application, service?.meta ?? {});
	};
	const addRouter = (name: string, rule: string, more: Record<string, string> = {}) => {
		const own = Object.entries({ rule, entrypoints: "web", ...more });
		const labels = Object.fromEntries(own.map(([key, value]) => [`traefik.http.routers.${name}.${key}`, value]));
		return add(name, { labels: { ...labels, "traefik.http.middlewares.lan.ipallowlist.sourcerange": "192.0.2.0/24" } });
	};
	const addSite = (name: string, more: Record<string, string> = {}) =>
		add(name, { environment: { VIRTUAL_HOST: `${name}.example.com`, CERT_NAME: "site", ...more } });
	const write = (name: string) => {
		const path = join(dir.path, name);
		mkdirSync(dirname(path), { recursive: true });
		writeFileSync(path, "");
		return path;
	};
	const says = (address: string, service: string, text: string) =>
		balancer.report(address, service, (report) => JSON.stringify(report).includes(text));

	beforeAll(async () => {
		agent = await startAgent(host);
		application = await startApplication(host, "app");
		const args = [`-kind=${kind}`, `-certificates=${join(dir.path, "certs")}`];
		balancer = await startBalancer({ host, agent: agent.httpAddress, dataDir: join(dir.path, "data"), ca, args });
	});
	afterAll(async () => {
		await Promise.all([balancer?.stop(), application?.close()]);
		await agent?.kill("SIGKILL");
		dir.remove();
	});

	test("a stricter router of another container closes a route for as long as it exists", async () => {
		await addRouter("api", "Host(`wiki.example.com`) && PathPrefix(`/api`)");
		await balancer.until("http://wiki.example.com/api/x", "app");
		await addRouter("wiki", "Host(`wiki.example.com`)", { middlewares: "lan", priority: "100" });
		await balancer.until("http://wiki.example.com/api/x", 503);
		await says("http://wiki.example.com/api", "api", "router wiki may reject");
		await agent.client.agent.deregisterService("wiki");
		await balancer.until("http://wiki.example.com/api/x", "app");
	});

	test("a route refuses only the paths that Traefik gave to a stricter router", async () => {
		await addRouter("shop", "Host(`shop.example.com`)");
		await addRouter("admin", "Host(`shop.example.com`) && PathPrefix(`/admin`)", { middlewares: "lan" });
		await addRouter("share", "Host(`shop.example.com`) && (PathPrefix(`/admin/s.1/`) || PathPrefix(`/admin/s.1`))");
		await addRouter("open", "Host(`shop.example.com`) && PathPrefix(`/admin/open/`)");

		const wanted = {
			"/admin/open/x": "app",
			"//admin//%6Fpen/": "app",
			"/admin/s.1": "app",
			"/": "app",
			"/admin/x": 403,
		};

		for (const [path, response] of Object.entries(wanted))
			await balancer.until(`http://shop.example.com${path}`, response);

		for (const path of [
			"/admin.php",
			"/%61dmin.php",
			"/admin/open",
			"/admin/OPEN/x",
			"/admin/open%2Fx",
			"/admin/S.1",
		]) {
			await balancer.until(`http://shop.example.com${path}`, 404);
		}
	});

	test.each([
		["v3", "^(x|y)\\.v3\\.example\\.com$"],
		["v2", "{name:(x|y)}.v2.example.com"],
	])("a stricter router with a pattern of %s closes only the hosts that it matches", async (name, pattern) => {
		await addRouter(`z-${name}`, `Host(\`z.${name}.example.com\`)`);
		await addRouter(`x-${name}`, `Host(\`x.${name}.example.com\`)`);
		await addRouter(name, `HostRegexp(\`${pattern}\`)`, { middlewares: "lan" });
		await says(`http://x.${name}.example.com`, `x-${name}`, `router ${name} may reject`);
		await balancer.until(`http://x.${name}.example.com/`, 503);
		await balancer.until(`http://z.${name}.example.com/`, "app");
	});

	test("Path leaves longer paths to other routers, and no spelling gets past a protected one", async () => {
		const site = "http://id.example.com";
		await addRouter("id", "Host(`id.example.com`)");
		await addRouter("hub", "Host(`id.example.com`) && Path(`/hub`)");
		await addRouter("start", "Host(`id.example.com`) && (Path(`/`) || Path(`/admin`))", { middlewares: "lan" });
		await register(agent.client, "files", application, { route: `${site}/hub/admin`, route_allow: "192.0.2.0/24" });
		for (const path of ["/hub/admin/x", "/", "/admin"]) await balancer.until(site + path, 403);
		for (const path of ["/hub", "/hub/", "/hub/negotiate", "/admin/help", "/admins"])
			await balancer.until(site + path, "app");
		expect((await balancer.until(`${site}/./Packages?a=/./`, "app")).echo?.url).toBe("/Packages?a=/./");

		for (const path of ["/hub;x%2Fy/admin", "/admin;%2Fx", "/x;\\..\\admin"]) await balancer.until(site + path, 400);
		await balancer.until("http://z.v3.example.com/login;next=%2Fcart", "app");

		const isProtected = (path: string) => /^\/(?:admin\/?)?$|^\/hub\/admin(?:\/|$)/.test(path);
		const property = fc.asyncProperty(spelledPath(["hub", "admin"]), async (path) => {
			const { echo } = await balancer.ask(site + path);
			expect(echo === undefined ? [] : pathInterpretations(echo.url).filter(isProtected)).toEqual([]);
		});
		await fc.assert(property, { numRuns: 5_000, seed: Number(process.env["PROPERTY_SEED"] ?? 1) });
	});

	test("services with the same router share its route, unless their options differ", async () => {
		const url = "http://twins.example.com";
		const labels = { "traefik.http.routers.twins.rule": "Host(`twins.example.com`)" };
		for (const name of ["blue", "green"])
			await add(name, { labels, environment: kind === "nginx" ? {} : { SERVICE_ROUTE_HOLD: "5m" } });
		await add("red", { labels, environment: { SERVICE_ROUTE_ALLOW: "lan" } });
		await balancer.report(url, "blue", ({ Total }) => Total === 2);
		await says(url, "red", "had this address first");

		await agent.client.agent.deregisterService("blue");
		await balancer.report(url, "green", ({ State }) => State !== "refused");
	});

	test("a router at both entry points serves HTTP only if Traefik is known to have done so", async () => {
		await addRouter("both", "Host(`both.example.com`)", { entrypoints: "web,websecure", middlewares: "facts@file" });
		await agent.client.kv.put("disco/routes/options/facts", "traefik=tls");
		await balancer.until("http://both.example.com/", "app");

		await agent.client.kv.put("disco/routes/options/facts", "traefik=tls\nhttps_only=true");
		await balancer.until("http://both.example.com/", 308);
		await balancer.report("both.example.com", "both", ({ Warnings }) => Warnings === undefined);

		await agent.client.kv.put("disco/routes/options/facts", "compress=false");
		await says("both.example.com", "both", "is redirected");
	});

	test("routes of nginx-proxy keep its default HSTS, and the capitals of their prefix", async () => {
		await addSite("strict", { VIRTUAL_PATH: "/MyApp", VIRTUAL_DEST: "/" });
		await addSite("lax", { HSTS: "off" });

		const strict = await balancer.until("https://strict.example.com//MyApp/x", "app");
		expect(strict.headers["strict-transport-security"]).toBe("max-age=31536000");
		expect(strict.echo).toMatchObject({ url: "/x", headers: { "x-forwarded-prefix": "/MyApp" } });
		expect((await balancer.until("https://lax.example.com/", "app")).headers).not.toHaveProperty(
			"strict-transport-security",
		);
	});

	test("a router cannot close a host that is reserved for another service", async () => {
		await agent.client.kv.put("disco/routes/reserved/mine.example.com", "mine");
		await addRouter("other", "Host(`mine.example.com`)", { middlewares: "lan", priority: "100" });
		await addRouter("mine", "Host(`mine.example.com`)");
		await says("http://mine.example.com", "other", "is reserved");
		await balancer.until("http://mine.example.com/", "app");
	});

	test("nginx-proxy routes warn until its directories are visible, and if a certificate turned on HTTPS", async () => {
		await addSite("blog", { CERT_NAME: "" });
		await says("http://blog.example.com", "blog", "mount nginx-proxy's directories");
		write("htpasswd/another.example.com");
		write("certs/blog.example.com.crt");
		const report = await says("http://blog.example.com", "blog", "turned on HTTPS");
		await balancer.report(
			report.Address,
			"blog",
			(each) => !JSON.stringify(each).includes("mount nginx-proxy's directories"),
		);
		await balancer.until("http://blog.example.com/", "app");
	});

	test("a file of nginx-proxy closes only its own routes, until it is removed", async () => {
		const files = {
			client: "certs/client.example.com.ca.crt",
			users: "htpasswd/users.example.com",
			path: `htpasswd/path.example.com_${hash("sha1", "/", "hex")}`,
			rules: "vhost.d/rules.example.com_location",
		};

		await Promise.all(["free", ...Object.keys(files)].map((name) => addSite(name)));
		const paths = Object.values(files).map(write);

		for (const [name, file] of Object.entries(files)) {
			await says(`${name}.example.com`, name, file);
			await balancer.until(`https://${name}.example.com/`, 503);
		}

		await balancer.until("https://free.example.com/", "app");
		for (const path of paths) rmSync(path);
		for (const name of Object.keys(files)) await balancer.until(`https://${name}.example.com/`, "app");
	});

	test("ca.crt closes the HTTPS routes of nginx-proxy, and no others", async () => {
		await register(agent.client, "own", application, { route: "own.example.com" });
		await addSite("all");
		await addSite("plain", { CERT_NAME: "" });
		write("certs/ca.crt");
		await says("all.example.com", "all", "client certificates");
		await balancer.until("https://all.example.com/", 503);
		await balancer.until("https://own.example.com/", "app");
		await balancer.until("http://plain.example.com/", "app");
	});
});
