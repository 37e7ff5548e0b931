import { once } from "node:events";
import { chmodSync, chownSync, mkdirSync } from "node:fs";
import { connect } from "node:net";
import { basename } from "node:path";
import { text as readText } from "node:stream/consumers";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { builtInTemplate } from "../../balancer/proxy/built-in.ts";
import { routesConfig } from "../../balancer/settings/settings.ts";
import {
	type Application,
	register,
	startApplication,
	startBalancer,
	templateProgram,
	writeCertificate,
} from "../routes/support.ts";
import { newHost } from "../support/addresses.ts";
import { currentHaproxy } from "../support/balancer.ts";
import { type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";
import { succeed } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";
import { asOrdinaryUser } from "../template/example-site.ts";
import { prepareProxy } from "./running-file.ts";
import { findShippedFiles, usualAddress } from "./shipped-files.ts";

// HAProxy 3.5 locks itself into an empty directory unless its file has a `chroot`, and leaves its working directory in
// either case. These tests make an older version do the same, for an ordinary user.

/** HAProxy 3.5 gets this capability through a user namespace. */
const launcher = asOrdinaryUser.replaceAll("+dac_read_search", "$&,+sys_chroot");

/** Enables the lines for 3.5, and adds its default. HAProxy uses only the first `chroot` of a file. */
function imitateNewVersion(text: string): string {
	const { path } = scratchDir();
	chmodSync(path(), 0o755);
	return `${text.replaceAll("version_atleast(3.5)", "version_atleast(3.2)")}\nglobal\n\tchroot ${path()}\n`;
}

const agentHost = newHost();
let agent: DevAgent;
let shop: Application;
beforeAll(async () => {
	[agent, shop] = await Promise.all([startDevAgent(discoWords, agentHost), startApplication(agentHost, "shop")]);
	for (const service of ["api", "web"]) await register(agent.client, service, shop, {}, ["blue"]);
	await agent.client.kv.put("services/web/shop", `${shop.Address}:${shop.Port}`);
});
afterAll(() => Promise.all([agent?.stop(), shop?.close()]));

const examples = findShippedFiles().filter(({ proxy, isFragment }) => proxy === "haproxy" && !isFragment);

test.each(examples)("$name serves a connection from before a reload", async ({ name }) => {
	const [host, dir] = [newHost(), scratchDir()];
	const words = ["-once", `-consul-addr=${agent.address}`, `-template=${name}:${dir.path(basename(name))}`];
	await succeed(process.execPath, [templateProgram, ...words], { env: { HOST: host } });
	const text = imitateNewVersion(dir.read(basename(name)).replace(usualAddress, `${host}:8080`));
	const load = prepareProxy("haproxy", currentHaproxy(), launcher);
	await load(text);

	const socket = connect(8080, host);
	onTestFinished(() => void socket.destroy());
	socket.write("HEAD / HTTP/1.1\r\nHost: api.localhost\r\n\r\n");
	expect(String(await once(socket, "data"))).toMatch(/^HTTP\/1.1 200 /);
	socket.pause();

	await load(text);
	socket.write("POST / HTTP/1.1\r\nHost: api.localhost\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
	expect(await readText(socket)).toMatch(/^HTTP\/1.1 200 /);
});

test("the balancer has forward auth, and HTTPS beside a route with tls://", async () => {
	const [host, dir] = [newHost(), scratchDir()];
	const [source, dataDir] = [dir.path("haproxy.ctmpl"), dir.path("data")];
	dir.write("haproxy.ctmpl", imitateNewVersion(builtInTemplate(routesConfig({ config: source, "data-dir": dataDir }))));
	const { ca } = writeCertificate(dir.path("certificates"), ["*.example.com"]);
	chmodSync(dir.path(), 0o755);
	mkdirSync(dataDir);
	chownSync(dataDir, 65_534, 65_534);

	await register(agent.client, "wiki", shop, { route: "http://wiki.example.com", route_forward_auth: "api/verify" });
	await register(agent.client, "shop", shop, { route: "https://shop.example.com", route_2: "tls://db.example.com" });
	const args = [`-program=${currentHaproxy()}`, `-source=${source}`, `-certificates=${dir.path("certificates")}`];
	args.push(`-destination=${dataDir}/rendered.cfg`);
	const balancer = await startBalancer({
		host,
		agent: agent.address,
		dataDir,
		args,
		ca,
		launcher: launcher.split(" "),
	});
	onTestFinished(() => balancer.stop());

	await balancer.until("http://wiki.example.com/", "shop");
	await balancer.until("https://shop.example.com/", "shop");
	expect(dir.read("data/rendered.cfg")).toContain("frontend server_names");
});
