import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { Balancer } from "../../balancer/main.ts";
import { routesConfig } from "../../balancer/settings/settings.ts";
import { Activity } from "../../lib/env/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import type { RouteReport } from "../../protocol/api/index.ts";
import { startEmbeddedAgent } from "../../test/support/embedded-agent.ts";

export interface TlsSetup {
	readonly trustsProxy?: boolean;
	readonly hasAcme?: boolean;
	readonly hasCertificatesDir?: boolean;
}

/**
 * Returns the real balancer's report of an HTTPS route without a certificate, because the model has no settings. The
 * balancer is passive, so it starts no proxy and orders nothing.
 */
export async function reportUncertifiedRoute(setup: TlsSetup): Promise<readonly RouteReport[]> {
	const { client, address } = await startEmbeddedAgent();
	const [Address = "", port] = address.split(":");
	await client.agent.registerService({
		Name: "shop-web",
		Address,
		Port: Number(port),
		Meta: { route: "https://shop.example.com" },
	});

	const directory = mkdtempSync(join(tmpdir(), "disco-uncertified-"));
	const config = routesConfig({
		...{ config: join(directory, "haproxy.cfg"), "data-dir": directory },
		...(setup.trustsProxy && { "trusted-proxies": ["10.0.0.0/8"] }),
		...(setup.hasAcme && { "acme-email": "ada@example.com", "acme-directory": `https://${address}` }),
		...(setup.hasCertificatesDir && { certificates: directory }),
	});
	const balancer = new Balancer(config, {
		...{ client, clock: nodeClock, activity: new Activity(nodeClock), random: nodeRandom, log: silentLogger },
		...{ waitMs: 300_000, passive: true, environment: {}, onPartialsChanged() {}, onLoaded() {} },
	});

	const running = balancer.run();
	try {
		await expect.poll(() => balancer.status()?.Routes?.length).toBe(1);
		return balancer.status()?.Routes ?? [];
	} finally {
		await Promise.all([balancer.close(), running]);
		rmSync(directory, { recursive: true });
	}
}
