import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePort, startAgent } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { startPebble } from "../support/pebble.ts";
import { newDir, register, startApplication, startBalancer } from "./support.ts";

test("nginx responds to the CA's challenge, and serves the certificate", async () => {
	const host = newHost();
	const dir = newDir();
	onTestFinished(dir.remove);

	const httpPort = await freePort(host);
	const pebble = await startPebble({ host, dir: dir.path, httpPort });
	onTestFinished(pebble.stop);
	await pebble.resolve("shop.example.com", host);

	const agent = await startAgent(host);
	onTestFinished(() => agent.kill("SIGKILL"));
	const shop = await startApplication(host, "shop");
	onTestFinished(shop.close);

	const balancer = await startBalancer({
		host,
		httpPort,
		agent: agent.httpAddress,
		dataDir: join(dir.path, "data"),
		ca: pebble.root,
		args: ["-kind=nginx", ...pebble.args],
		env: pebble.env,
	});

	onTestFinished(() => balancer.stop());
	await register(agent.client, "shop", shop, { route: "shop.example.com" });
	await balancer.until("https://shop.example.com/", "shop");
	expect((await balancer.ask("http://shop.example.com/")).status).toBe(308);
	expect((await balancer.ask(`http://shop.example.com/.well-known/acme-challenge/${"t".repeat(43)}`)).status).toBe(308);
	expect(pebble.counts()).toEqual({ orders: 1, certificates: 1 });
});
